package check

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/limit"
)

// Traces returns the checkers of Raft's own promises, which no client can see. They read the events
// that nodes print to their logs; docs/TRACE.md describes them. For a system that prints none,
// these promises are not observable.
//
// A trace consists of JSON objects, one a line, among whatever else a node prints:
//
//	{"seq":17,"node":"n1","ev":"become_leader","term":3,"index":120}
//
// seq counts from 1 in each process, which shows restarts and gaps.
func Traces() []Checker {
	return []Checker{
		traced{"trace-elections", "one leader and one vote of each node in a term",
			judgeElections, []string{ofTwo, "become_leader", "vote_granted"}, true},
		traced{"trace-votes", "a leader is elected by a majority, of nodes whose logs are no longer",
			judgeVotes, []string{withMembers, "become_candidate", "become_leader", "vote_granted",
				"recv vote_resp", "append"}, false},
		traced{"trace-logs", "the same entry has the same past in all logs",
			judgeLogs, []string{ofTwo, "become_leader", "append"}, true},
		traced{"trace-quorums", "a leader commits what a majority has on its disk",
			judgeQuorums, []string{withMembers, "become_leader", "become_follower", "commit", "saved",
				"recv append_resp"}, false},
		traced{"trace-commits", "a committed entry stays, and is the same on every node",
			judgeCommits, []string{ofTwo, "append", "commit"}, true},
		traced{"trace-followers", "a follower commits what its leader has, and not before",
			judgeFollowers, []string{ofTwo, "become_leader", eachTerm, "append", "commit"}, false},
		traced{"trace-leaders", "a new leader has all that was committed",
			judgeLeaders, []string{ofTwo, "become_leader", "append", "commit"}, true},
		traced{"trace-leader-appends", "a leader only appends, and commits by entries of its own term",
			judgeAppends, []string{"become_leader", "become_follower", "append", "commit"}, false},
		traced{"trace-durability", "what a node acknowledges is on its disk, and stays there",
			judgeDurability, []string{"saved", "saved_vote", "send append_resp", "send vote_resp"}, false},
		traced{"trace-memberships", "members change step by step, and majorities overlap",
			judgeMemberships, []string{withMembers, "become_leader", "become_follower", "config", "commit"},
			false},
		traced{"trace-snapshots", "a snapshot stands for committed entries",
			judgeSnapshots, []string{"snapshot", "commit"}, false},
		traced{"trace-applied", "replicas apply the same entries, to the same states",
			judgeApplied, []string{"apply", appliedByTwo}, true},
		traced{"trace-reads", "a read asks a majority, or rests on a lease",
			judgeReads, []string{withMembers, "become_leader", "ask_read", "read", "send heartbeat",
				"recv heartbeat", withReply}, false},
		traced{"trace-stickiness", "a leader that is heard is left alone",
			judgeStickiness, []string{withPatience, "recv heartbeat", "become_precandidate",
				"send prevote_resp"}, false},
		traced{"trace-timeouts", "election timeouts are drawn at random",
			judgeTimeouts, []string{withPatience, "become_precandidate"}, false},
		traced{"trace-leadership", "a leader steps down when no majority answers, and not before",
			judgeLeadership, []string{withPatience, withMembers, "become_leader", "recv append_resp",
				"recv heartbeat_resp"}, false},
		traced{"trace-sessions", "a request of a session is carried out once",
			judgeSessions, []string{inSession}, true},
	}
}

// traced judges one promise by the events in the traces.
type traced struct {
	name, property string
	// judge returns a summary of what it judged, or "" if the promise applied to nothing.
	judge func(*traceSet) (summary string, found []Finding)
	// needed are the events without which the promise cannot be judged.
	needed []string
	// sure says that a violation is certain even if some needed events are missing. Other
	// violations are inferred from the absence of an earlier event in the traces.
	sure bool
}

func (c traced) Name() string { return c.name }

func (c traced) Check(_ context.Context, in *Input) Result {
	return judgeTraces(in, c.property, c.check)
}

// judgeTraces calls check with the traces of the nodes. If raftcheck cut a part out of a trace, a
// violation may have been in that part, so any result but Invalid becomes Unknown.
func judgeTraces(in *Input, property string, check func(*traceSet) Result) Result {
	all, err := in.traceSet()
	switch {
	case errors.Is(err, errNoLogs), errors.Is(err, errNoTrace):
		return notObservable(property, err.Error())
	case err != nil:
		return unknown(property, "%v", err)
	}
	res := check(all)
	if len(all.cut) > 0 && res.Validity != Invalid {
		return unknown(property, "%s", logsWereCut(all.cut))
	}
	return res
}

func (c traced) check(all *traceSet) Result {
	summary, findings := c.judge(all)
	events, gaps := 0, 0
	for _, t := range all.traces {
		events += t.lines
		gaps += t.gaps
	}
	r := judged(c.property, fmt.Sprintf("%s, in %d events of %d traces", summary, events,
		len(all.traces)), findings[:min(len(findings), limit.TraceFindings.Value())])
	if gaps > 0 {
		r.Summary += fmt.Sprintf("; %d gaps", gaps)
	}
	i := slices.IndexFunc(c.needed, func(ev string) bool { return !all.kinds[ev] })
	switch {
	case i >= 0 && (len(findings) == 0 || !c.sure):
		r.Validity, r.Findings, r.Reason = NotObservable, nil, "no node prints the event "+c.needed[i]
		if all.upgraded {
			r.Reason = "one of the two builds does not print the event " + c.needed[i]
		}
	case summary == "" && len(findings) == 0:
		return notObservable(c.property, "nothing happened to which it applies")
	}
	return r
}
