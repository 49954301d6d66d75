package trace_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/history"
)

// demoted returns the trace of n2 making itself a learner, followed by the given events and a
// write.
func demoted(then ...string) []string {
	return slices.Concat([]string{"append term 2 first 2 index 2 t 500",
		"config term 2 index 2 detail n1+n3+(learning+n2) t 500"}, then,
		[]string{"append term 2 first 3 index 3 t 510"})
}

// wellBehaved returns the traces of three well-connected nodes: n1 is elected, serves a local read
// and one forwarded by n3, and transfers leadership to n2.
func wellBehaved() map[string][]string {
	return map[string][]string{
		"n1": {
			"start detail n1+n2+n3 patience 300 t 1",
			"become_precandidate t 400", "send detail prevote term 1 peer n2 t 400 mid p1",
			"recv detail prevote_resp term 1 peer n2 t 410 mid p2",
			"become_candidate term 1 t 410", "vote_granted term 1 peer n1 t 410",
			"saved_vote term 1 peer n1 t 415", "send detail vote term 1 peer n2 t 415 mid v1",
			"recv detail vote_resp term 1 peer n2 t 420 mid v2",
			"become_leader term 1 t 420", "append term 1 first 1 index 1 t 420",
			"saved term 1 index 1 t 422",
			"recv detail append_resp term 1 index 1 peer n2 t 430 mid a1", "commit term 1 index 1 t 430",
			"send detail heartbeat term 1 peer n3 t 430 mid h5", "ask_read t 440 mid r1",
			"send detail heartbeat term 1 peer n2 t 440 mid h1",
			"recv detail heartbeat_resp term 1 peer n2 t 450 mid h2", "read index 1 t 450 mid r1",
			"recv detail read_index term 1 peer n3 t 460 mid q1",
			"send detail heartbeat term 1 peer n2 t 460 mid h3",
			"recv detail heartbeat_resp term 1 peer n2 t 470 mid h4",
			"send detail read_index_resp term 1 index 1 peer n3 t 470 mid q2",
			"transfer term 1 peer n2 t 480", "send detail timeout_now term 1 peer n2 t 480 mid t1",
			"recv detail vote term 2 peer n2 t 490 mid v3", "become_follower term 2 t 490",
			"vote_granted term 2 peer n2 t 490", "saved_vote term 2 peer n2 t 491",
			"send detail vote_resp term 2 peer n2 t 491 mid v4",
		},
		"n2": {
			"start detail n1+n2+n3 patience 300 t 1",
			"recv detail prevote term 1 peer n1 t 402 mid p1",
			"send detail prevote_resp term 1 peer n1 t 402 mid p2",
			"recv detail vote term 1 peer n1 t 418 mid v1", "become_follower term 1 t 418",
			"vote_granted term 1 peer n1 t 418", "saved_vote term 1 peer n1 t 419",
			"send detail vote_resp term 1 peer n1 t 419 mid v2",
			"become_follower term 1 peer n1 t 425", "append term 1 first 1 index 1 t 425",
			"saved term 1 index 1 t 426", "send detail append_resp term 1 index 1 peer n1 t 426 mid a1",
			"recv detail heartbeat term 1 peer n1 t 444 mid h1", "commit term 1 index 1 t 444",
			"send detail heartbeat_resp term 1 peer n1 t 444 mid h2",
			"recv detail heartbeat term 1 peer n1 t 464 mid h3",
			"send detail heartbeat_resp term 1 peer n1 t 464 mid h4",
			"recv detail timeout_now term 1 peer n1 t 485 mid t1",
			"become_candidate term 2 detail transfer t 485", "vote_granted term 2 peer n2 t 485",
			"saved_vote term 2 peer n2 t 486", "send detail vote term 2 peer n1 t 486 mid v3",
			"recv detail vote_resp term 2 peer n1 t 495 mid v4", "become_leader term 2 index 1 t 495",
		},
		"n3": {
			"start detail n1+n2+n3 patience 300 t 1", "become_follower term 1 peer n1 t 425",
			"append term 1 first 1 index 1 t 425", "saved term 1 index 1 t 426",
			"recv detail heartbeat term 1 peer n1 t 440 mid h5",
			"send detail heartbeat_resp term 1 peer n1 t 440 mid h6", "ask_read t 455 mid r2",
			"send detail read_index term 1 peer n1 t 455 mid q1",
			"recv detail read_index_resp term 1 index 1 peer n1 t 475 mid q2", "read index 1 t 475 mid r2",
		},
	}
}

// isolated returns the trace of a node that starts a pre-vote after each of the given timeouts.
func isolated(timeouts ...int) (lines []string) {
	at := 1000
	for _, d := range timeouts {
		at += d
		lines = append(lines, "become_precandidate term 2 t "+strconv.Itoa(at))
	}
	return lines
}

// heartbeats returns the trace of a leader of term 2 whose heartbeats get responses.
func heartbeats(at, times int) (lines []string) {
	for i := range times {
		t := " t " + strconv.Itoa(at+i)
		lines = append(lines, "recv detail heartbeat_resp term 2 peer n1"+t,
			"send detail heartbeat term 2 peer n1 mid x"+strconv.Itoa(at+i)+t)
	}
	return lines
}

// refuses returns the given events, followed by a refusal to vote for n2 in term 2.
func refuses(before ...string) []string {
	return append(before, "recv detail vote term 2 peer n2 t 800", "become_follower term 2 t 800",
		"send detail vote_resp+reject term 2 peer n2 t 801")
}

// hearsStaleLeader returns the trace of a node in term 2 that hears from a leader of term 1 at the
// given times and keeps running.
func hearsStaleLeader(heard ...int) (lines []string) {
	for _, t := range heard {
		lines = append(lines, "recv detail heartbeat term 1 peer n3 t "+strconv.Itoa(t))
	}
	for i := range trace.MaxOverdue {
		lines = append(lines, "commit term 1 index 1 t "+strconv.Itoa(801+i))
	}
	return lines
}

// conductCases returns edits of the traces of [wellBehaved].
func conductCases() []changedTrace {
	refusals := slices.Repeat([]string{"recv detail append_resp+reject term 1 peer n3 index 1 t 431"},
		trace.MaxRefusals)
	equal := slices.Repeat([]int{310}, 14)
	return []changedTrace{
		{"a well-behaved cluster", "n1", "", nil, "", ""},

		{"an unconfirmed read", "n1", "not recv detail heartbeat_resp term 1 peer n2 t 450 mid h2", nil,
			"read without a majority", "trace-reads"},
		{"an answer from before the read", "n1", "commit term 1 index 1 t 430", []string{
			"ask_read t 441 mid r9", "read index 1 t 442 mid r9"}, "read without a majority",
			"trace-reads"},
		{"a follower takes an old answer", "n3", "ask_read t 455 mid r2",
			[]string{"read index 1 t 456 mid r2"}, "read without a majority", "trace-reads"},
		{"a message whose send is not traced may confirm any read", "n1", "commit term 1 index 1 t 430",
			[]string{"ask_read t 441 mid r9", "recv detail heartbeat_resp term 1 peer n2 t 442 mid h9",
				"read index 1 t 443 mid r9"}, "", ""},
		{"a kill loses the send event of a reply, and the node is still down", "n1",
			"send detail heartbeat term 1 peer n3 t 430 mid h5", []string{"ask_read t 441 mid r9",
				"recv detail heartbeat_resp term 1 peer n3 t 442 mid h9",
				"recv detail heartbeat_resp term 1 peer n3 t 442 mid h6", "read index 1 t 442 mid r9"}, "", ""},
		{"a read after events that are missing", "n3", "saved term 1 index 1 t 426",
			[]string{"gap", "become_follower term 1 peer n1 t 427"}, "", ""},
		{"an answer to a message that is missing", "n2",
			"not recv detail heartbeat term 1 peer n1 t 444 mid h1", []string{"gap"}, "", ""},
		{"a read before the term's first entry", "n2", "", []string{"ask_read t 500 mid r9",
			"send detail heartbeat term 2 peer n1 t 500 mid h6", "read index 1 t 510 mid r9"},
			"read before an entry of the term", "trace-reads"},

		{"a vote despite a leader", "n2", "send detail heartbeat_resp term 1 peer n1 t 464 mid h4",
			[]string{"send detail prevote_resp term 2 peer n3 t 470"},
			"vote against a leader that is heard", "trace-stickiness"},
		{"a vote at the same time as a heartbeat", "n2",
			"not recv detail prevote term 1 peer n1 t 402 mid p1", []string{
				"recv detail prevote term 1 peer n1 t 402 mid p1", "recv detail heartbeat peer n3 t 402"},
			"", ""},
		{"a leader is heard when its term is over", "n3", "", []string{
			"recv detail timeout_now term 1 peer n1 t 800", "recv detail heartbeat term 1 peer n1 t 800",
			"become_candidate term 2 detail transfer t 800", "vote_granted term 2 peer n3 t 800",
			"send detail prevote_resp term 3 peer n2 t 900"}, "", ""},
		{"a leader is heard when a message ends its term", "n3", "", []string{
			"recv detail timeout_now term 1 peer n1 t 800", "recv detail heartbeat term 1 peer n1 t 800",
			"recv detail vote term 2 peer n2 t 800",
			"become_candidate term 2 detail transfer t 800", "vote_granted term 2 peer n3 t 800",
			"send detail prevote_resp term 3 peer n2 t 900"}, "", ""},
		{"a vote when the leader was silent for long", "n2", "",
			[]string{"become_follower term 2 t 1000", "send detail prevote_resp term 3 peer n3 t 1000"},
			"", ""},
		{"a vote after a restart, when only a stale leader is heard", "n2", "", []string{
			"start term 1 index 1 detail n1+n2+n3 patience 300 t 1",
			"recv detail heartbeat term 1 peer n1 t 500 mid h9",
			"send detail prevote_resp term 3 peer n3 t 510"}, "", ""},
		{"a vote at the same time as the first heartbeat", "n2", "", []string{
			"start term 1 index 1 detail n1+n2+n3 patience 300 t 1", "become_follower term 2 t 5",
			"recv detail heartbeat term 2 peer n1 t 8 mid h9",
			"send detail prevote_resp term 3 peer n3 t 8"}, "", ""},
		{"a vote by a candidate that hears only a stale leader", "n3", "", []string{
			"become_precandidate term 1 t 900", "become_candidate term 2 t 901",
			"recv detail heartbeat term 1 peer n1 t 910 mid h9",
			"send detail prevote_resp term 3 peer n2 t 920"}, "", ""},
		{"no pre-vote", "n3", "", []string{"become_candidate term 2 t 900"},
			"stood without asking", "trace-stickiness"},
		{"a stale TimeoutNow", "n2", "become_leader term 2 index 1 t 495", []string{
			"become_follower term 3 t 500", "become_candidate term 4 detail transfer t 510"},
			"order of another term obeyed", "trace-stickiness"},

		{"a leader that gets no replies", "n2", "",
			[]string{"send detail heartbeat term 2 peer n1 t 1200"}, "leads without a majority",
			"trace-leadership"},
		{"a leader that has no replies yet", "n2", "",
			[]string{"send detail heartbeat term 2 peer n1 t 1000"}, "", ""},
		{"a leader steps down", "n1", "commit term 1 index 1 t 430",
			[]string{"become_follower term 1 t 431", "become_precandidate term 1 t 432"},
			"working leader stepped down", "trace-leadership"},
		{"writes during a transfer", "n1", "transfer term 1 peer n2 t 480",
			[]string{"append term 1 first 2 index 2 t 481"}, "writes taken during a transfer",
			"trace-leadership"},
		{"writes after its removal began", "n2", "", demoted(), "", ""},
		{"writes after its removal was committed", "n2", "", demoted(
			"recv detail append_resp term 2 index 2 peer n1 t 502 mid a2",
			"recv detail append_resp term 2 index 2 peer n3 t 502 mid a3", "commit term 2 index 2 t 503"),
			"leads without a vote", "trace-leadership"},
		{"a transfer that is never aborted", "n2", "", slices.Concat(
			[]string{"transfer term 2 peer n1 t 500"},
			heartbeats(1101, trace.MaxOverdue)), "transfer never given up", "trace-leadership"},
		{"a transfer that is aborted late", "n2", "", slices.Concat(
			[]string{"transfer term 2 peer n1 t 500"},
			heartbeats(1101, trace.MaxOverdue-1), []string{"transfer term 2 peer n1 detail abort t 1150"},
			heartbeats(1151, 1)), "", ""},
		{"writes after a transfer was aborted", "n2", "", []string{"transfer term 2 peer n1 t 500",
			"transfer term 2 peer n1 detail abort t 900", "append term 2 first 2 index 2 t 901"}, "", ""},

		{"a vote refused without a reason", "n3", "", refuses(), "vote refused without a reason",
			"trace-votes"},
		{"a vote refused to a shorter log", "n3", "", refuses("append term 1 first 2 index 2 t 500"), "",
			""},
		{"a vote already given away", "n3", "", refuses("vote_granted term 2 peer n3 t 500"), "", ""},
		{"a vote refused because a leader is active", "n3", "",
			refuses("recv detail heartbeat term 1 peer n1 t 510 mid x1"), "", ""},
		{"an old leader is not told", "n1", "", hearsStaleLeader(500, 650), "old leader not told",
			"trace-leadership"},
		{"an old leader is told when a vote is on the disk", "n1", "", append([]string{
			"become_follower term 3 t 496", "saved_vote term 3 t 497", "vote_granted term 3 peer n2 t 498"},
			hearsStaleLeader(500, 650)...), "", ""},
		{"an old leader is told when the vote is saved; so far only the term is", "n1", "",
			append([]string{"become_follower term 3 t 496", "vote_granted term 3 peer n2 t 497",
				"saved_vote term 3 t 498"}, hearsStaleLeader(500, 650)...), "", ""},
		{"an old leader would be told once a slow disk is done", "n1", "",
			hearsStaleLeader(500, 501), "", ""},
		{"an old leader is told late", "n1", "",
			slices.Insert(hearsStaleLeader(500, 650), trace.MaxOverdue,
				"send detail append_resp+reject term 2 peer n3 t 790"), "", ""},

		{"equal timeouts", "n3", "", isolated(equal...), "equal election timeouts", "trace-timeouts"},
		{"a few equal timeouts", "n3", "", isolated(equal[:6]...), "", ""},
		{"random timeouts", "n3", "", isolated(310, 590, 410, 480, 330, 520, 370, 440, 560, 350, 500,
			390), "", ""},

		{"endless refusals", "n1", "commit term 1 index 1 t 430", refusals, "no progress", "trace-logs"},
		{"many refusals, and one with another index", "n1", "commit term 1 index 1 t 430",
			slices.Insert(slices.Clone(refusals), trace.MaxRefusals/2,
				"recv detail append_resp+reject term 1 peer n3 t 431"), "", ""},
		{"a voter with no entries", "n1", "commit term 1 index 1 t 430", []string{
			"config term 1 index 2 detail n1+n2+n3+(learning+n4) t 431",
			"config term 1 index 3 detail n1+n2+n3+n4 t 432"}, "voter that has nothing",
			"trace-memberships"},
		{"a snapshot discards the entries that follow it", "n3", "", []string{
			"append term 1 first 2 index 5 t 480", "snapshot term 1 index 1 detail installed t 481"},
			"entries behind a snapshot lost", "trace-snapshots"},
	}
}

func TestTracesShowDisruptiveNodes(t *testing.T) {
	for _, c := range conductCases() {
		t.Run(c.name, func(t *testing.T) {
			in := c.in(t, wellBehaved())
			for _, checker := range check.Traces() {
				r := checker.Check(t.Context(), in)
				switch {
				case checker.Name() == c.by:
					if r.Validity != check.Invalid || !slices.ContainsFunc(r.Findings,
						func(f check.Finding) bool { return f.Class == c.class }) {
						t.Errorf("%s: %s, %+v, want %q", checker.Name(), r.Validity, r.Findings, c.class)
					}
				case c.by == "" && r.Validity == check.Invalid:
					t.Errorf("%s: %s", checker.Name(), r.Reason)
				}
			}
		})
	}
}

// TestTimeoutsIgnoreTheWallClock uses a node whose timer advances two minutes in a run of ten
// seconds.
func TestTimeoutsIgnoreTheWallClock(t *testing.T) {
	for _, c := range []struct {
		faults []string
		found  int
	}{
		{[]string{"clock-jump"}, 1},
		{[]string{"clock-jump", "clock-leap"}, 0}, // its monotonic clock was changed too
		{[]string{"pause"}, 0},
	} {
		in := inputOf(map[string][]string{"n1": {"start t 1", "commit term 1 index 1 t 120000000000"}})
		for i, f := range append(c.faults, "kill") {
			in.History.Ops.Append(history.Upgrade(history.Op{Index: int64(i),
				Process: history.Nemesis, Type: history.Info, F: f, Time: 10 * time.Second}))
		}
		all := readTraces(t, in)
		if found := ruleOf("trace-timeouts").Violations(all); len(found) != c.found {
			t.Errorf("%v: found %+v, want %d", c.faults, found, c.found)
		}
	}
}

// TestLeasesExpireInTime uses a leader that serves reads from its lease.
func TestLeasesExpireInTime(t *testing.T) {
	for _, c := range []struct {
		name  string
		lines []string
		class string
	}{
		{"a read that arrived within the lease and waited",
			[]string{"ask_read t 500 mid r3", "read index 1 t 2000 mid r3"}, ""},
		{"within the lease", []string{"ask_read t 500 mid r3", "read index 1 t 500 mid r3"}, ""},
		{"after it expires", []string{"ask_read t 741 mid r3", "read index 1 t 741 mid r3"},
			"read after its lease"},
		{"after sending TimeoutNow", []string{"send detail timeout_now term 1 peer n2 t 500 mid t3",
			"ask_read t 501 mid r3", "read index 1 t 501 mid r3"}, "lease kept during a transfer"},
		{"at the same time as sending TimeoutNow", []string{"ask_read t 500 mid r3",
			"send detail timeout_now term 1 peer n2 t 500 mid t3", "read index 1 t 500 mid r3"}, ""},
	} {
		traces := wellBehaved()
		for id, lines := range traces {
			lines[0] += " lease 300"
			traces[id] = lines
		}
		// The last heartbeat that n2 acknowledged was sent at 440.
		at := slices.Index(traces["n1"], "recv detail read_index term 1 peer n3 t 460 mid q1")
		traces["n1"] = append(traces["n1"][:at], c.lines...)
		r := checkerOf(t, "trace-reads").Check(t.Context(), inputOf(traces))
		if c.class == "" && r.Validity != check.Valid || c.class != "" &&
			(r.Validity != check.Invalid || r.Findings[0].Class != c.class) {
			t.Errorf("%s: %s, %s, %+v", c.name, r.Validity, r.Reason, r.Findings)
		}
	}
}

// TestMissingEventKindIsNotAViolation leaves out one kind of event at a time.
func TestMissingEventKindIsNotAViolation(t *testing.T) {
	for _, kind := range kindsOf(wellBehaved()) {
		in := inputWithout(wellBehaved(), kind)
		for _, checker := range check.Traces() {
			if r := checker.Check(t.Context(), in); r.Validity == check.Invalid {
				t.Errorf("without %s: %s is broken: %s", kind, checker.Name(), r.Reason)
			}
		}
	}
}

func checkerOf(t *testing.T, name string) check.Checker {
	t.Helper()
	for _, c := range check.Traces() {
		if c.Name() == name {
			return c
		}
	}
	t.Fatalf("no checker is called %s", name)
	return nil
}
