package trace

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// Rules returns the rules of Raft that traces can show, in the order of reports.
func Rules() []Rule {
	return []Rule{
		{"trace-elections", "election safety", aboutSafety,
			"one leader and one vote of each node in a term",
			checkElections, []string{twoTraces, "become_leader", "vote_granted"}, true},
		{"trace-votes", "election restriction", aboutSafety,
			"a leader is elected by a majority, of nodes whose logs are no longer",
			checkVotes, []string{withMembers, "become_candidate", "become_leader", "vote_granted",
				"recv vote_resp", "append"}, false},
		{"trace-logs", "log matching", aboutSafety, "the same entry has the same past in all logs",
			checkLogMatching, []string{twoTraces, "become_leader", "append"}, true},
		{"trace-quorums", "commit rule", aboutSafety,
			"a leader commits what a majority has on its disk",
			checkQuorums, []string{withMembers, "become_leader", "become_follower", "commit", "saved",
				"recv append_resp"}, false},
		{"trace-commits", "state machine safety", aboutSafety,
			"a committed entry stays, and is the same on every node",
			checkCommits, []string{twoTraces, "append", "commit"}, true},
		{"trace-followers", "commit rule of followers", aboutSafety,
			"a follower commits what its leader has, and not before",
			checkFollowers, []string{twoTraces, "become_leader", eachTerm, "append", "commit"}, false},
		{"trace-leaders", "leader completeness", aboutSafety,
			"a new leader has all that was committed",
			checkLeaderCompleteness, []string{twoTraces, "become_leader", "append", "commit"}, true},
		{"trace-leader-appends", "leader append-only", aboutSafety,
			"a leader only appends, and commits by entries of its own term",
			checkLeaderAppends, []string{"become_leader", "become_follower", "append", "commit"}, false},
		{"trace-durability", "durability", aboutSafety,
			"what a node acknowledges is on its disk, and stays there",
			checkDurability, []string{"saved", "saved_vote", "send append_resp", "send vote_resp"}, false},
		{"trace-memberships", "joint consensus", aboutSafety,
			"members change step by step, and majorities overlap",
			checkMemberships, []string{withMembers, "become_leader", "become_follower", "config", "commit"},
			false},
		{"trace-snapshots", "snapshot safety", aboutSafety, "a snapshot stands for committed entries",
			checkSnapshots, []string{"snapshot", "commit"}, false},
		{"trace-applied", "state machine safety", aboutSafety,
			"replicas apply the same entries, to the same states",
			checkApplied, []string{"apply", appliedByTwo}, true},
		{"trace-reads", "read index", aboutSafety, "a read asks a majority, or rests on a lease",
			checkReads, []string{withMembers, "become_leader", "ask_read", "read", "send heartbeat",
				"recv heartbeat", withReply}, false},
		{"trace-stickiness", "leader stickiness", aboutTiming, "a leader that is heard is left alone",
			checkStickiness, []string{withElectionTimeout, "recv heartbeat", "become_precandidate",
				"send prevote_resp"}, false},
		{"trace-timeouts", "randomized timeouts", aboutTiming,
			"election timeouts are drawn at random",
			checkTimeouts, []string{withElectionTimeout, "become_precandidate"}, false},
		{"trace-leadership", "check quorum", aboutTiming,
			"a leader steps down when no majority answers, and not before",
			checkLeadership, []string{withElectionTimeout, withMembers, "become_leader", "recv append_resp",
				"recv heartbeat_resp"}, false},
		{"trace-sessions", "exactly-once sessions", aboutSafety,
			"a request of a session is carried out once",
			checkSessions, []string{inSession}, true},
	}
}

// The values of [Rule.AboutTiming].
const aboutSafety, aboutTiming = false, true

// Rule is a promise of Raft that the events in the traces can show.
type Rule struct {
	// Name is the name of its checker, and Term the standard name of the promise.
	Name, Term string
	// AboutTiming says that breaking the rule only wastes time, and endangers no data.
	AboutTiming bool
	// Property is the promise in words.
	Property string
	// check returns the violations, and a summary of what it checked. The summary is "" if nothing in
	// the traces exercised the rule.
	check func(*Set) (summary string, found []Finding)
	// requiredEvents lists the kinds of event that the traces must contain for the rule to be
	// checked.
	requiredEvents []string
	// hasDirectEvidence is set if the rule's violations are proved by events that are present, and so
	// hold even if some requiredEvents are missing. Other rules infer a violation from the absence of
	// an event.
	hasDirectEvidence bool
}

// firstFindings returns the findings up to the limit, and the first finding of each further class,
// so that a frequent violation does not hide a rare one.
func firstFindings(found []Finding) (first []Finding) {
	for _, f := range found {
		if len(first) < limit.TraceFindings.Value() ||
			!slices.ContainsFunc(first, func(o Finding) bool { return o.Class == f.Class }) {
			first = append(first, f)
		}
	}
	return first
}

// Check applies the rule to the traces.
func (r Rule) Check(set *Set) Result {
	summary, found := r.check(set)
	events, gaps := 0, 0
	for _, t := range set.traces {
		events += t.eventCount
		gaps += t.gaps
	}
	res := Result{
		Summary:  fmt.Sprintf("%s, in %d events of %d traces", summary, events, len(set.traces)),
		Findings: firstFindings(found),
	}
	if gaps > 0 {
		res.Summary += fmt.Sprintf("; %d gaps", gaps)
	}
	i := slices.IndexFunc(r.requiredEvents, func(ev string) bool { return !set.hasEvent[ev] })
	switch {
	case i >= 0 && (len(found) == 0 || !r.hasDirectEvidence):
		res.Findings = nil
		res.NotObservable, res.Details = set.describeMissing(r.requiredEvents[i])
	case summary == "" && len(found) == 0:
		return Result{NotObservable: "nothing in the traces exercised this rule"}
	}
	return res
}

// describeMissing says why a rule that needs an event cannot be checked.
func (set *Set) describeMissing(event string) (_ SkipReason, details string) {
	who := "no node printed"
	switch {
	case event == twoTraces:
		return "this rule compares nodes, but fewer than two nodes printed a trace", ""
	case event == appliedByTwo:
		return "this rule compares nodes, but no two nodes printed an apply event for the same entry", ""
	case event == eachTerm:
		return "this rule needs a become_follower event in each term, but the traces lack some", ""
	case set.upgraded:
		who = "one of the two builds did not print"
	}
	return "this rule needs the trace event",
		fmt.Sprintf(" %q, which %s; see docs/reference/TRACE.md", event, who)
}
