package trace_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/history"
)

// traceInput returns an input that has only the logs of the nodes.
func traceInput(logs map[string]string) *check.Input {
	in := &check.Input{History: &history.History{}, Dir: fstest.MapFS{}}
	for _, id := range []string{"n1", "n2", "n3"} {
		in.Promises.Nodes = append(in.Promises.Nodes, id)
		if log, ok := logs[id]; ok {
			in.Dir.(fstest.MapFS)["nodes/"+id+".log"] = &fstest.MapFile{Data: []byte(log)}
		}
	}
	return in
}

// events returns a trace. Each line is an event and its fields, such as "append term 1 first 1
// index 2", with + for a space. "start" begins a new process; "gap" skips an event.
func events(node string, lines ...string) string {
	var b strings.Builder
	seq := 0
	for _, line := range lines {
		if strings.HasPrefix(line, "start") {
			seq = 0
		}
		if seq++; line == "gap" {
			continue
		}
		b.WriteString(`{"time":"now","level":"INFO","msg":"something else"}` + "\n")
		b.WriteString(eventLine(node, seq, strings.Fields(line)) + "\n")
	}
	return b.String()
}

func eventLine(node string, seq int, words []string) string {
	var line strings.Builder
	line.WriteString(`{"seq":` + strconv.Itoa(seq) + `,"node":"` + node + `","ev":"` + words[0] + `"`)
	for i := 1; i+1 < len(words); i += 2 {
		value := words[i+1]
		switch words[i] {
		case "peer", "detail", "op", "key", "value", "digest", "mid":
			value = `"` + strings.ReplaceAll(value, "+", " ") + `"`
		}
		line.WriteString(`,"` + words[i] + `":` + value)
	}
	return line.String() + "}"
}

// changedTrace is a test case that edits the trace of one node.
type changedTrace struct {
	name string
	node string
	// after is the line after which then is inserted; "" means the end. With the prefix "not ",
	// then replaces the line.
	after string
	then  []string
	class string // the expected finding class, or "" for none
	by    string
}

func (c *changedTrace) in(t *testing.T, traces map[string][]string) *check.Input {
	t.Helper()
	lines, at := traces[c.node], len(traces[c.node])
	if after, drop := strings.CutPrefix(c.after, "not "); after != "" {
		if at = slices.Index(lines, after) + 1; at == 0 {
			t.Fatalf("the trace of %s has no line %q", c.node, after)
		}
		if drop {
			at--
			lines = slices.Delete(lines, at, at+1)
		}
	}
	traces[c.node] = slices.Insert(lines, at, c.then...)
	return inputOf(traces)
}

// kindsOf returns the kinds of events in the traces, including each type of message.
func kindsOf(traces map[string][]string) []string {
	kinds := map[string]bool{}
	for _, lines := range traces {
		for _, line := range lines {
			w := strings.Fields(line)
			if kinds[w[0]] = true; w[1] == "detail" && w[0] != "start" {
				kinds[w[0]+" detail "+w[2]] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(kinds))
}

// inputWithout returns an input with one kind of event removed from all traces.
func inputWithout(traces map[string][]string, kind string) *check.Input {
	for id, lines := range traces {
		traces[id] = slices.DeleteFunc(lines, func(line string) bool {
			return strings.HasPrefix(line, kind+" ")
		})
	}
	return inputOf(traces)
}

func inputOf(traces map[string][]string) *check.Input {
	logs := map[string]string{}
	for id, lines := range traces {
		logs[id] = events(id, lines...)
	}
	return traceInput(logs)
}

// readTraces parses the traces of an input.
func readTraces(t *testing.T, in *check.Input) *trace.Set {
	t.Helper()
	all, err := trace.Read(in.Dir, in.Promises.Nodes, in.History)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// ruleOf returns the rule that a checker checks.
func ruleOf(checker string) trace.Rule {
	rules := trace.Rules()
	return rules[slices.IndexFunc(rules, func(r trace.Rule) bool { return r.Name == checker })]
}

// needMoreEvents lists the checkers that need more events than healthy returns.
var needMoreEvents = []string{"trace-reads", "trace-stickiness", "trace-leadership",
	"trace-timeouts"}

// healthy returns the traces of three nodes with two elections and a membership change. n2 is
// restarted.
func healthy() map[string][]string {
	return map[string][]string{
		"n1": {
			"start detail n1+n2+n3",
			"become_candidate term 1 index 0", "vote_granted term 1 peer n1",
			"saved_vote term 1 peer n1", "send detail vote term 1 peer n2",
			"recv detail vote_resp term 1 peer n2", "become_leader term 1 index 0",
			"append term 1 first 1 index 1", "saved term 1 index 1",
			"recv detail append_resp term 1 index 1 peer n2", "commit term 1 index 1",
			"apply term 1 index 1 digest a op put key k value 1 session 9 request 1 version 1",
			"append term 1 first 2 index 3", "saved term 1 index 3",
			"become_follower term 2 peer n2", "truncate term 1 index 3",
			"append term 2 first 3 index 3", "saved term 2 index 3",
			"send detail append_resp term 2 index 3 peer n2", "commit term 2 index 3",
		},
		"n2": {
			"start detail n1+n2+n3",
			"recv detail vote term 1 peer n1", "vote_granted term 1 peer n1",
			"saved_vote term 1 peer n1", "send detail vote_resp term 1 peer n1",
			"append term 1 first 1 index 2", "saved term 1 index 2",
			"send detail append_resp term 1 index 2 peer n1", "commit term 1 index 1",
			"apply term 1 index 1 digest a op put key k value 1 session 9 request 1 version 1",
			"become_candidate term 2 index 2", "vote_granted term 2 peer n2",
			"saved_vote term 2 peer n2", "send detail vote term 2 peer n3",
			"recv detail vote_resp term 2 peer n3", "become_leader term 2 index 2",
			"append term 2 first 3 index 3", "saved term 2 index 3",
			"recv detail append_resp term 2 index 3 peer n1", "commit term 2 index 3",
			"append term 2 first 4 index 4", "config term 2 index 4 detail n1+n2+(old+n1+n2+n3)",
			"saved term 2 index 4", "recv detail append_resp term 2 index 4 peer n1",
			"commit term 2 index 4", "append term 2 first 5 index 5", "config term 2 index 5 detail n1+n2",
			"saved term 2 index 5", "recv detail append_resp term 2 index 5 peer n1",
			"commit term 2 index 5", "snapshot term 2 index 4",
			"start term 2 index 5 detail n1+n2", "become_follower term 3",
			"vote_granted term 3 peer n1", "saved_vote term 3 peer n1",
			"send detail vote_resp term 3 peer n1",
		},
		"n3": {
			"start detail n1+n2+n3",
			"recv detail vote term 2 peer n2", "vote_granted term 2 peer n2",
			"saved_vote term 2 peer n2", "send detail vote_resp term 2 peer n2",
			"append term 1 first 1 index 2", "saved term 1 index 2",
		},
	}
}

// writes returns the trace of a node that saves entries 3 to 6 one by one, followed by then.
func writes(then string) []string {
	lines := []string{"append term 1 first 3 index 6"}
	for i := range trace.LastWrites + 1 {
		lines = append(lines, fmt.Sprintf("saved term 1 index %d t %d", 3+i, 1_000_000_000+i*2_000_000))
	}
	return append(lines, then)
}

// safetyCases returns edits of the traces of [healthy].
func safetyCases() []changedTrace {
	return []changedTrace{
		{"a healthy cluster", "n1", "", nil, "", ""},

		{"two leaders in a term", "n3", "", []string{"become_leader term 2 index 2"},
			"two leaders in a term", "trace-elections"},
		{"another vote in the same process", "n3", "saved_vote term 2 peer n2",
			[]string{"vote_granted term 2 peer n1"}, "two votes in a term", "trace-elections"},
		{"another vote after a restart", "n3", "",
			[]string{"start term 1 index 2", "vote_granted term 2 peer n1"},
			"two votes in a term", "trace-elections"},
		{"another vote, when no node received the first", "n2", "",
			[]string{"start term 2 index 5 detail n1+n2", "vote_granted term 3 peer n3"}, "", ""},
		{"the same vote after a restart", "n2", "",
			[]string{"start term 2 index 5", "vote_granted term 3 peer n1"}, "", ""},

		{"a leader without a majority", "n2", "not recv detail vote_resp term 2 peer n3", nil,
			"elected without a majority", "trace-votes"},
		{"a leader without a majority of the old half", "n1", "", []string{
			"config term 2 index 4 detail n1+n4+(old+n1+n2+n3)", "become_candidate term 6",
			"vote_granted term 6 peer n1", "recv detail vote_resp term 6 peer n4",
			"become_leader term 6 index 5",
		}, "elected without a majority", "trace-votes"},
		{"a leader whose votes were not traced", "n1", "", []string{"gap",
			"become_leader term 6 index 5"},
			"", ""},
		{"a vote for a shorter log", "n2", "", []string{"vote_granted term 1 peer n1"},
			"vote for a shorter log", "trace-votes"},
		{"a vote that was never cast", "n3", "", []string{"send detail vote_resp term 7 peer n1"},
			"vote that was not cast", "trace-votes"},

		{"a kill loses the trace event of a vote", "n3", "", []string{
			"start term 1 index 2 detail n1+n2+n3", "send detail vote_resp term 5 peer n1"}, "", ""},

		{"a hole", "n3", "", []string{"append term 2 first 4 index 4"}, "hole in a log", "trace-logs"},
		{"an entry from no leader", "n3", "", []string{"truncate term 1 index 1",
			"append term 2 first 1 index 1"}, "entry that no leader made", "trace-logs"},
		{"a conflicting entry that stays", "n1", "not truncate term 1 index 3", []string{
			"append term 2 first 4 index 4", "truncate term 1 index 3",
		}, "logs differ before the same entry", "trace-logs"},

		{"a commit too early", "n2", "not recv detail append_resp term 2 index 3 peer n1", nil,
			"committed without a majority", "trace-quorums"},
		{"a leader counts itself too early", "n2", "not saved term 2 index 3", nil,
			"committed without a majority", "trace-quorums"},
		{"an old acknowledgement", "n2", "not recv detail append_resp term 2 index 3 peer n1",
			[]string{"recv detail append_resp term 1 index 3 peer n1"},
			"committed without a majority", "trace-quorums"},

		{"a committed entry is discarded", "n1", "", []string{"truncate term 2 index 3"},
			"committed entry discarded", "trace-commits"},
		{"a committed entry is discarded after a restart", "n1", "",
			[]string{"start term 2 index 3", "truncate term 2 index 3"},
			"committed entry discarded", "trace-commits"},
		{"unsaved entries are rewritten after a restart", "n1", "",
			[]string{"start term 1 index 3", "truncate term 1 index 3", "append term 2 first 3 index 3"},
			"", ""},
		{"entries replaced only in memory are discarded again", "n1", "", []string{
			"append term 2 first 4 index 5", "saved term 2 index 5", "become_follower term 3",
			"truncate term 2 index 4", "append term 3 first 4 index 6", "commit term 3 index 6",
			"start term 2 index 5 detail n1+n2", "become_follower term 3", "truncate term 2 index 4",
			"append term 3 first 4 index 6", "commit term 3 index 6"}, "", ""},
		{"two entries are committed at an index", "n3", "", []string{"append term 1 first 3 index 3",
			"commit term 1 index 3"}, "two entries committed", "trace-commits"},

		{"a follower commits what its leader has not committed", "n3", "",
			[]string{"become_follower term 1 peer n1", "commit term 1 index 2"},
			"committed before its leader", "trace-followers"},
		{"a follower commits what its leader has committed", "n3", "",
			[]string{"become_follower term 1 peer n1", "commit term 1 index 1"}, "", ""},
		{"a follower commits more than a killed leader had traced", "n3", "",
			[]string{"become_follower term 2 peer n2", "append term 2 first 3 index 6",
				"commit term 2 index 6"}, "", ""},
		{"a store that does not trace each term", "n3", "",
			[]string{"become_follower term 1 peer n1", "append term 2 first 3 index 3",
				"commit term 2 index 3"}, "unobservable", "trace-followers"},
		{"a follower commits an entry of its own", "n3", "", []string{"append term 1 first 3 index 3",
			"become_follower term 2 peer n2", "commit term 1 index 3"},
			"committed what its leader does not have", "trace-followers"},

		{"a leader lacks a committed entry", "n3", "", []string{"become_leader term 4 index 2"},
			"committed entry missing", "trace-leaders"},
		{"a leader has another entry in the place of a committed one", "n3", "",
			[]string{"append term 1 first 3 index 5", "become_leader term 4 index 5"},
			"committed entry missing", "trace-leaders"},
		{"a leader has all committed entries", "n3", "",
			[]string{"append term 2 first 3 index 5", "become_leader term 4 index 5"}, "", ""},

		{"a leader discards entries of its own", "n2", "append term 2 first 5 index 5",
			[]string{"truncate term 2 index 5", "append term 2 first 5 index 5"},
			"leader discarded entries", "trace-leader-appends"},
		{"a leader commits an entry of an old term directly", "n2", "append term 2 first 3 index 3",
			[]string{"commit term 1 index 2"}, "old term committed", "trace-leader-appends"},
		{"a leader's term goes back", "n2", "", []string{"become_leader term 1 index 5"},
			"term went back", "trace-leader-appends"},

		{"an acknowledgement before the disk", "n1", "not saved term 2 index 3",
			[]string{"send detail append_resp term 2 index 4 peer n2"},
			"acknowledged before it was saved", "trace-durability"},
		{"acknowledged entries are lost", "n1", "", []string{"start term 1 index 2 detail n1+n2",
			"vote_granted term 3 peer n2", "saved_vote term 3 peer n2",
			"send detail vote_resp term 3 peer n2"}, "acknowledged entries lost", "trace-durability"},
		{"a node that lost entries does not participate", "n1", "",
			[]string{"start term 1 index 2", "start term 2 index 3", "vote_granted term 3 peer n2",
				"saved_vote term 3 peer n2", "send detail vote_resp term 3 peer n2"}, "", ""},
		{"an old acknowledgement is sent after the log has changed", "n3", "", []string{
			"append term 1 first 3 index 4", "become_follower term 2 peer n2", "truncate term 1 index 3",
			"append term 2 first 3 index 3", "saved term 1 index 4",
			"send detail append_resp term 1 index 4 peer n1", "saved term 2 index 3",
			"send detail append_resp term 2 index 3 peer n2", "start term 2 index 3 detail n1+n2+n3",
			"send detail append_resp term 2 index 3 peer n2"}, "", ""},
		{"a snapshot replaces acknowledged entries", "n3", "", []string{
			"append term 1 first 3 index 8", "saved term 1 index 8",
			"send detail append_resp term 1 index 8 peer n1", "snapshot term 2 index 4 detail installed",
			"saved term 2 index 4", "start term 2 index 4 detail n1+n2+n3",
			"send detail append_resp term 2 index 4 peer n2"}, "", ""},
		{"a kill loses the trace event of a truncation", "n3", "", []string{
			"append term 1 first 3 index 4", "saved term 1 index 4",
			"send detail append_resp term 1 index 4 peer n1", "start term 2 index 3 detail n1+n2+n3",
			"send detail append_resp term 2 index 3 peer n2"}, "", ""},
		{"a power failure loses unacknowledged entries", "n3", "", []string{
			"start term 1 index 4 detail n1+n2+n3", "start term 1 index 2 detail n1+n2+n3",
			"send detail append_resp term 2 index 2 peer n2"}, "", ""},
		{"a term that is not on the disk", "n1", "", []string{"start term 2 index 3 detail n1+n2",
			"become_precandidate term 1"}, "term forgotten", "trace-durability"},
		{"a term that is not on the disk, and is learned again", "n3", "", []string{
			"start term 2 index 3", "start term 1 index 3", "become_precandidate term 1",
			"become_follower term 2 peer n2", "start term 2 index 3", "become_precandidate term 2",
		}, "term forgotten", "trace-durability"},
		{"a term that is known again, since the disk was damaged and repaired", "n3", "", []string{
			"start term 2 index 3", "start term 1 index 3", "become_precandidate term 1",
			"start term 2 index 3", "become_precandidate term 2"}, "", ""},
		{"a second vote and another entry, on stale or swapped files", "n3", "", []string{
			"damaged", "start detail n1+n2+n3", "vote_granted term 2 peer n3",
			"apply term 1 index 1 digest x op put key other value 2", "repaired",
			"start term 1 index 2 detail n1+n2+n3"}, "", ""},
		{"the same, if the beginning was cut out of the log", "n3", "", []string{
			"cut", "vote_granted term 2 peer n3", "repaired", "start term 1 index 2 detail n1+n2+n3",
		}, "", ""},
		{"a second vote, on its own files again", "n3", "", []string{"damaged", "repaired",
			"start term 1 index 2 detail n1+n2+n3", "vote_granted term 2 peer n3"},
			"two votes in a term", "trace-elections"},
		{"a term that is on the disk", "n1", "", []string{"start term 2 index 3 detail n1+n2+n3",
			"become_precandidate term 2"}, "", ""},
		{"an acknowledgement that waited until a later leader replaced the entry", "n1",
			"saved term 2 index 3", []string{"send detail append_resp term 1 index 4 peer n3"}, "", ""},
		{"a candidate that campaigns again after a kill", "n3", "", []string{
			"append term 2 first 3 index 4", "become_candidate term 4", "vote_granted term 4 peer n3",
			"start term 1 index 2 detail n1+n2+n3", "become_candidate term 4",
			"vote_granted term 4 peer n3"}, "", ""},
		{"a log that lacks several writes", "n3", "", writes("start term 1 index 2 detail n1+n2+n3"),
			"saved entries lost", "trace-durability"},
		{"a log that lacks its last writes", "n3", "", writes("start term 1 index 3 detail n1+n2+n3"), "",
			""},
		{"a vote before the disk", "n3", "not saved_vote term 2 peer n2", []string{
			"send detail vote_resp term 2 peer n2", "saved_vote term 2 peer n2",
		}, "voted before it was saved", "trace-durability"},
		{"a vote that is not on the disk", "n2", "not saved_vote term 2 peer n2",
			[]string{"saved_vote term 2"}, "voted before it was saved", "trace-durability"},

		{"a change before the last is committed", "n2", "not commit term 2 index 4", nil,
			"change before the last was committed", "trace-memberships"},
		{"a change that stops halfway", "n2", "commit term 2 index 4",
			slices.Repeat([]string{"commit term 2 index 4 t 2000000000"}, trace.JointCommits),
			"change of members never ends", "trace-memberships"},
		{"a change that takes a while", "n2", "commit term 2 index 4",
			slices.Repeat([]string{"commit term 2 index 4 t 1900000000"}, trace.JointCommits), "", ""},
		{"majorities that do not overlap", "n2", "commit term 2 index 5", []string{
			"config term 2 index 6 detail n1+n3+n4"}, "majorities without a common node",
			"trace-memberships"},
		{"a discarded membership", "n1", "", []string{"config term 2 index 4 detail n1+n2",
			"truncate term 2 index 4", "append term 3 first 4 index 4"},
			"discarded membership in force", "trace-memberships"},

		{"a membership that is kept in a restart", "n2", "", []string{"recv detail vote term 3 peer n1",
			"start term 2 index 5 detail n1+n2"}, "", ""},
		{"a forgotten membership", "n2", "", []string{"start term 2 index 5 detail n1+n2+n3"},
			"membership forgotten by a restart", "trace-memberships"},
		{"a membership that may be missing from the trace", "n2", "", []string{
			"start term 2 index 6 detail n1+n2+n3"}, "", ""},
		{"a membership that never reached the disk", "n2", "", []string{
			"append term 3 first 6 index 6", "config term 3 index 6 detail n1+n2+(old+n2)", "saved index 5",
			"start term 2 index 5 detail n1+n2"}, "", ""},
		{"a snapshot with its members", "n3", "", []string{"snapshot term 2 index 5 detail installed",
			"config term 2 index 5 detail n1+n2"}, "", ""},
		{"a snapshot without its members", "n3", "", []string{"snapshot term 2 index 5 detail installed",
			"config term 2 index 5 detail n1+n2+n3"}, "membership not taken from a snapshot",
			"trace-memberships"},
		{"a snapshot without its members, and entries after it", "n3", "", []string{
			"snapshot term 2 index 5 detail installed", "config term 2 index 5 detail n1+n2+n3",
			"append term 2 first 6 index 6", "commit term 2 index 6"},
			"membership not taken from a snapshot", "trace-memberships"},

		{"a snapshot of uncommitted entries", "n1", "append term 1 first 2 index 3",
			[]string{"snapshot term 1 index 3"}, "snapshot of uncommitted entries", "trace-snapshots"},
		{"a snapshot of what was committed before a restart", "n2", "",
			[]string{"snapshot term 2 index 5"}, "", ""},
		{"a snapshot replaces a newer one", "n2", "snapshot term 2 index 4",
			[]string{"snapshot term 2 index 3"}, "snapshot went back", "trace-snapshots"},
		{"a snapshot of another log", "n3", "", []string{"snapshot term 1 index 3 detail installed"},
			"snapshot of another log", "trace-snapshots"},

		{"another entry is applied", "n3", "",
			[]string{"apply term 1 index 1 digest a op put key k value 2"},
			"two entries applied", "trace-applied"},
		{"another term is applied", "n3", "", []string{
			"apply term 2 index 1 digest a op put key k value 1 session 9 request 1 version 1"},
			"two entries applied", "trace-applied"},
		{"another state", "n3", "", []string{
			"apply term 1 index 1 digest b op put key k value 1 session 9 request 1 version 1"},
			"replicas differ", "trace-applied"},
		{"an entry is applied twice", "n1", "", []string{
			"apply term 1 index 1 digest a op put key k value 1 session 9 request 1 version 1"},
			"entry applied twice", "trace-applied"},

		{"a request is carried out twice", "n1", "",
			[]string{"apply term 2 index 2 op put key k value 1 session 9 request 1 version 2"},
			"request carried out twice", "trace-sessions"},
		{"a request is answered twice", "n1", "",
			[]string{"apply term 2 index 2 op put key k value 1 session 9 request 1 version 1"}, "", ""},
	}
}

// TestEveryRuleFindsADamage does for the rules what e2e/damagedruns does for other checkers. The
// tests of these cases show that each is found.
func TestEveryRuleFindsADamage(t *testing.T) {
	cases := slices.Concat(safetyCases(), conductCases())
	for _, rule := range trace.Rules() {
		if !slices.ContainsFunc(cases, func(c changedTrace) bool {
			return c.by == rule.Name && c.class != "unobservable"
		}) {
			t.Errorf("no case breaks the rule %s", rule.Name)
		}
	}
}

func TestTracesShowRaftViolations(t *testing.T) {
	for _, c := range safetyCases() {
		t.Run(c.name, func(t *testing.T) {
			in := c.in(t, healthy())
			for _, checker := range check.Traces() {
				r := checker.Check(t.Context(), in)
				if checker.Name() == c.by && c.class == "unobservable" {
					if r.Validity != check.NotObservable {
						t.Errorf("%s: %s, %s", checker.Name(), r.Validity, r.Reason)
					}
				} else if checker.Name() == c.by {
					if r.Validity != check.Invalid || r.Findings[0].Class != c.class {
						t.Errorf("%s: %s, %+v, want %q", checker.Name(), r.Validity, r.Findings, c.class)
					}
				} else if c.by == "" && r.Validity != check.Valid &&
					!strings.Contains(r.Reason, "was cut out") &&
					!slices.Contains(needMoreEvents, checker.Name()) {
					t.Errorf("%s: %s, %s", checker.Name(), r.Validity, r.Reason)
				}
			}
		})
	}
}

// TestAMembershipIsKnownAfterARestart commits a change after a restart of the only node that traced
// the index of that change.
func TestAMembershipIsKnownAfterARestart(t *testing.T) {
	in := inputOf(map[string][]string{
		"n1": {
			"start detail n1+n2+n3", "append term 1 first 1 index 1",
			"config term 1 index 1 detail n1+n2+n3+n4", "commit term 1 index 1",
			"append term 1 first 2 index 2", "config term 1 index 2 detail n1+n2+n3",
			"start term 1 index 2 detail n1+n2+n3", "commit term 1 index 2",
		},
		"n3": {
			"start detail n1+n2+n3", "snapshot term 1 index 2 detail installed",
			"config term 1 index 2 detail n1+n2+n3",
		},
	})
	all := readTraces(t, in)
	if found := trace.CheckRestoredMembers(all); len(found) > 0 {
		t.Errorf("found %+v", found)
	}
}

// TestCheckersNeedTheirEvents leaves out one kind of event at a time. No checker that
// needs it may pass, and no checker may report a violation.
func TestCheckersNeedTheirEvents(t *testing.T) {
	for _, kind := range kindsOf(healthy()) {
		in := inputWithout(healthy(), kind)
		all := readTraces(t, in)
		for _, c := range check.Traces() {
			lacks := slices.ContainsFunc(ruleOf(c.Name()).Needed(), func(ev string) bool {
				return !all.Has(ev)
			})
			r := c.Check(t.Context(), in)
			if lacks && r.Validity == check.Valid {
				t.Errorf("without %s: %s is valid", kind, c.Name())
			}
			if r.Validity == check.Invalid {
				t.Errorf("without %s: %s is broken: %s", kind, c.Name(), r.Reason)
			}
		}
	}
}

// TestOlderBuildMayTraceFewerEvents omits one kind of event, or all events, from the trace of n1
// until it is upgraded. The other nodes run the newer build from the start.
func TestOlderBuildMayTraceFewerEvents(t *testing.T) {
	newer := func(id string) string { return `{"seq":1,"node":"` + id + `","ev":"upgraded"}` + "\n" }
	valid := 0
	for _, kind := range append(kindsOf(healthy()), "") {
		traces, logs := healthy(), map[string]string{}
		for id, lines := range traces {
			if logs[id] = newer(id) + events(id, lines...); id == "n1" {
				logs[id] = events(id, slices.DeleteFunc(lines, func(line string) bool {
					return kind == "" || strings.HasPrefix(line, kind+" ")
				})...) + newer(id)
			}
		}
		in := traceInput(logs)
		for _, c := range check.Traces() {
			r := c.Check(t.Context(), in)
			if r.Validity == check.Valid {
				valid++
			}
			if r.Validity == check.Invalid || r.Validity == check.Valid && kind != "" &&
				slices.Contains(ruleOf(c.Name()).Needed(), kind) {
				t.Errorf("the older build omits %q: %s is %v: %s", kind, c.Name(), r.Validity, r.Reason)
			}
		}
	}
	if valid == 0 {
		t.Error("no checker passed with two builds")
	}
}

// TestCutLogIsUnknown cuts a section out of a node's log, at every position. The events
// after it are numbered from 1, as after a restart whose first events were cut too.
func TestCutLogIsUnknown(t *testing.T) {
	lines := healthy()["n1"]
	for from := range lines {
		for _, to := range []int{from + 1, (from + len(lines)) / 2, len(lines)} {
			logs := map[string]string{}
			for id, lines := range healthy() {
				logs[id] = events(id, lines...)
			}
			logs["n1"] = events("n1", lines[:from]...) + `{"seq":1,"node":"n1","ev":"cut"}` + "\n" +
				events("n1", lines[to:]...)
			in := traceInput(logs)
			for _, c := range check.Traces() {
				traced := from > 0 || to < len(lines) // otherwise n1 seems to print no trace
				if r := c.Check(t.Context(), in); r.Validity == check.Invalid || traced &&
					r.Validity != check.Unknown {
					t.Errorf("lines %d to %d are cut: %s is %v: %s", from, to, c.Name(), r.Validity, r.Reason)
				}
			}
		}
	}
}

func TestEntryWithoutDetailsMatchesDetailedEntry(t *testing.T) {
	put := "apply term 1 index 1 digest a op put key k value 1"
	for _, c := range []struct {
		name   string
		n1, n2 string
		found  bool
	}{
		{"details on n1 only", put, "apply term 1 index 1 digest a op other", false},
		{"details on n2 only", "apply term 1 index 1 digest a op other", put, false},
		{"another term", put, "apply term 2 index 1 digest a op other", true},
		{"another state", put, "apply term 1 index 1 digest b op other", true},
		{"another key", put, "apply term 1 index 1 digest a op put key j value 1", true},
	} {
		all := readTraces(t, inputOf(map[string][]string{"n1": {"start", c.n1}, "n2": {"start", c.n2}}))
		if found := ruleOf("trace-applied").Violations(all); (len(found) > 0) != c.found {
			t.Errorf("%s: found %+v", c.name, found)
		}
		if op := all.AppliedOp(1); op != "put" {
			t.Errorf("%s: got op %s, want put", c.name, op)
		}
	}
}

// TestMissingReferenceEventsAreNotObservable removes from all traces the information that some
// checkers compare other events with.
func TestMissingReferenceEventsAreNotObservable(t *testing.T) {
	for _, c := range []struct {
		name    string
		without *regexp.Regexp
		more    []string // additional events of n3
		rows    []string
	}{
		{"members", regexp.MustCompile(` detail n1\S*`), nil,
			[]string{"trace-votes", "trace-quorums", "trace-memberships"}},
		{"changes of members", regexp.MustCompile(`^config .*`),
			[]string{"start term 2 index 5 detail n1+n2"},
			[]string{"trace-votes", "trace-quorums", "trace-memberships"}},
		{"the initial members", regexp.MustCompile(`^config .*`), nil,
			[]string{"trace-votes", "trace-quorums", "trace-memberships"}},
		{"appends", regexp.MustCompile(`^append .*`),
			[]string{"start term 2 index 5 detail n1+n2", "vote_granted term 2 peer n2"},
			[]string{"trace-votes"}},
	} {
		logs := map[string]string{}
		for id, lines := range healthy() {
			if id == "n3" {
				lines = append(lines, c.more...)
			}
			for i := range lines {
				lines[i] = c.without.ReplaceAllString(lines[i], "")
			}
			logs[id] = events(id, slices.DeleteFunc(lines, func(l string) bool { return l == "" })...)
		}
		in := traceInput(logs)
		for _, checker := range check.Traces() {
			r := checker.Check(t.Context(), in)
			if slices.Contains(c.rows, checker.Name()) && r.Validity != check.NotObservable {
				t.Errorf("without %s: %s is %s: %s", c.name, checker.Name(), r.Validity, r.Reason)
			}
		}
	}
}

// TestAgreementNeedsTwoTraces uses a run in which only one node has a trace.
func TestAgreementNeedsTwoTraces(t *testing.T) {
	in := traceInput(map[string]string{"n1": events("n1", healthy()["n1"]...)})
	for _, checker := range check.Traces() {
		switch r := checker.Check(t.Context(), in); checker.Name() {
		case "trace-elections", "trace-logs", "trace-commits", "trace-leaders", "trace-applied":
			if r.Validity != check.NotObservable {
				t.Errorf("%s: %s", checker.Name(), r.Validity)
			}
		}
	}
}

func TestUntracedMembershipChangesAreNotObservable(t *testing.T) {
	logs := map[string]string{}
	for id, lines := range healthy() {
		for i := range lines {
			lines[i] = regexp.MustCompile(`^start .*`).ReplaceAllString(lines[i], "start detail n1+n2+n3")
		}
		logs[id] = events(id, slices.DeleteFunc(lines, func(l string) bool {
			return strings.HasPrefix(l, "config")
		})...)
	}
	for fault, want := range map[string]check.Validity{
		"membership-rotate": check.NotObservable, "membership-transfer": check.Valid, "kill": check.Valid,
	} {
		in := traceInput(logs)
		in.History.Ops = history.List(history.Upgrade(history.Op{Process: history.Nemesis, F: fault}))
		for _, checker := range check.Traces() {
			r := checker.Check(t.Context(), in)
			if checker.Name() == "trace-quorums" && r.Validity != want {
				t.Errorf("%s with %s: %s, %s", checker.Name(), fault, r.Validity, r.Reason)
			}
		}
	}
}

// TestUnchangedMembershipIsNotObservable uses leaders that trace the same membership every time.
func TestUnchangedMembershipIsNotObservable(t *testing.T) {
	logs := map[string]string{}
	for id, lines := range healthy() {
		for i := range lines {
			lines[i] = regexp.MustCompile(`^(start|config) (.*)detail .*`).ReplaceAllString(lines[i],
				"$1 ${2}detail n1+n2+n3")
		}
		logs[id] = events(id, lines...)
	}
	in := traceInput(logs)
	for _, checker := range check.Traces() {
		r := checker.Check(t.Context(), in)
		if checker.Name() == "trace-memberships" &&
			(r.Validity != check.NotObservable ||
				r.Reason != "nothing in the traces exercised this rule") {
			t.Errorf("got %s, %q", r.Validity, r.Reason)
		}
	}
}

func TestRaftPropertiesAreNotObservableWithoutTrace(t *testing.T) {
	for name, in := range map[string]*check.Input{
		"no directory":  {History: &history.History{}},
		"no logs":       traceInput(nil),
		"other logs":    traceInput(map[string]string{"n1": "etcd started\n{\"level\":\"info\"}\n"}),
		"only a start":  traceInput(map[string]string{"n1": events("n1", "start term 1 index 0")}),
		"half an event": traceInput(map[string]string{"n1": `{"seq":1,"node":"n1","ev":"sta`}),
	} {
		for _, checker := range check.Traces() {
			if r := checker.Check(t.Context(), in); r.Validity != check.NotObservable || r.Reason == "" {
				t.Errorf("%s: %s is %s, %q", name, checker.Name(), r.Validity, r.Reason)
			}
		}
	}
}

// TestTraceCutByAKillIsNotAViolation truncates the trace of each node at many offsets. The
// first event of the next process follows the partial line directly.
func TestTraceCutByAKillIsNotAViolation(t *testing.T) {
	logs := map[string]string{}
	for id, lines := range healthy() {
		logs[id] = events(id, lines...)
	}
	for id, log := range logs {
		for at := 0; at < len(log); at += 7 {
			cut := maps.Clone(logs)
			cut[id] = log[:at] + events(id, "start detail n1+n2+n3")
			in := traceInput(cut)
			for _, checker := range check.Traces() {
				if r := checker.Check(t.Context(), in); r.Validity == check.Invalid {
					t.Errorf("%s cut at %d: %s: %s", id, at, checker.Name(), r.Reason)
				}
			}
			if last := readTraces(t, in).LastEvent(id); last != "start" {
				t.Errorf("%s cut at %d: the next start is lost: %q", id, at, last)
			}
		}
	}
}

// FuzzEventLine compares the fast line scanner with encoding/json.
func FuzzEventLine(f *testing.F) {
	for _, lines := range healthy() {
		for line := range strings.Lines(events("n1", lines...)) {
			f.Add(line)
		}
	}
	f.Add(`{"seq":1,"ev":"apply","delta":-1,"txn":{"compare":[],"then":[{"op":"get"}],"else":[]}}`)
	f.Add(`{"seq":1,"ev":"apply","txn":{"then":[1 ,"a b"]}}`)
	f.Add(`{"seq":1,"seq":2,"ev":"a","old":"","t":01}`)
	f.Add(`{"Ev":"a","seq":18446744073709551616,"key":"\u0041"}`)
	f.Fuzz(trace.CompareScanWithJSON)
}

func TestFindingNamesTheDeviatingNode(t *testing.T) {
	const put = "apply term 1 index 4 op put key k value 1 digest "
	in := inputOf(map[string][]string{
		"n1": {"start", "snapshot term 1 index 3 detail installed", "commit term 1 index 4", put + "a"},
		"n2": {"start", "commit term 1 index 4", put + "b"},
		"n3": {"start", "commit term 1 index 4", put + "b"},
	})
	const want = "n1 had a different state from n2 and n3 after applying the same entry at " +
		"index 4.\nIts state digest was a; theirs was b. " +
		"Before that, n1 installed a snapshot up to index 3."
	for _, checker := range check.Traces() {
		r := checker.Check(t.Context(), in)
		if checker.Name() == "trace-applied" && (len(r.Findings) != 1 || r.Findings[0].Text != want ||
			r.Findings[0].Node != "n1") {
			t.Errorf("got %+v, want %s", r.Findings, want)
		}
	}
}
