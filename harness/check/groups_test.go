package check

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// groupedRun builds the history of five nodes, of which n1 to n3 form the group a, and n3 to n5 the
// group b.
type groupedRun struct {
	history.History
	now time.Duration
}

func newGroupedRun() *groupedRun {
	r := &groupedRun{}
	r.Header = history.Header{Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Sharded: true,
		AvailabilityLimit: 2 * time.Second, RecoveryLimit: 2 * time.Second, Groups: history.Groups{
			{Name: "a", Members: []string{"n1", "n2", "n3"}},
			{Name: "b", Members: []string{"n3", "n4", "n5"}},
		}}
	r.observe("status", "a", "n1", `{"role":"leader","leader":"n1","term":1}`)
	r.observe("status", "b", "n5", `{"role":"leader","leader":"n5","term":1}`)
	r.work(time.Second, "")
	return r
}

func (r *groupedRun) add(op history.Op) {
	r.now += time.Millisecond
	op.Time = r.now
	r.Ops.Append(history.Upgrade(op))
}

func (r *groupedRun) observe(f, group, node, value string) {
	r.add(history.Op{Process: history.Observer, Type: history.Info, F: f, Group: group, Node: node,
		Value: []byte(value)})
}

// work reads from each group on each node. Only members serve, unless their group is failing.
func (r *groupedRun) work(length time.Duration, failing string) {
	for end := r.now + length; r.now < end; r.now += 80 * time.Millisecond {
		for _, g := range r.Header.Groups {
			for _, node := range r.Header.Nodes {
				op := history.Op{Type: history.Invoke, F: "read", Key: g.Name, Group: g.Name, Node: node}
				r.add(op)
				if op.Type = history.Fail; g.MayInclude(node) && !strings.Contains(failing, g.Name) {
					op.Type = history.Ok
				}
				r.add(op)
			}
		}
	}
}

// pause pauses nodes, given as JSON strings. The nemesis reports that some group lacks a majority.
func (r *groupedRun) pause(nodes string) {
	for _, typ := range []history.Type{history.Invoke, history.Info} {
		r.add(history.Op{Process: history.Nemesis, Type: typ, F: "pause", Value: fmt.Appendf(nil,
			`{"step":1,"action":"inject","outcome":"installed","nodes":[%s],"harms":["pauses_process"]}`,
			nodes)})
	}
}

func TestEachGroupIsCheckedByItself(t *testing.T) {
	for _, c := range []struct {
		name    string
		checker Checker
		run     func(*groupedRun)
		blamed  []string // the group of each finding
	}{
		{"two groups have the same term", OneLeader{}, func(*groupedRun) {}, nil},
		{"a group has two leaders", OneLeader{}, func(r *groupedRun) {
			r.observe("status", "b", "n4", `{"role":"leader","term":1}`)
		}, []string{"b"}},
		{"a node has a lower term in another group", monotonicTerms{}, func(r *groupedRun) {
			r.observe("status", "a", "n3", `{"leader":"n1","term":5}`)
			r.observe("status", "b", "n3", `{"leader":"n5","term":1}`)
			r.work(time.Second, "")
		}, nil},
		{"one group stops serving", Availability{},
			func(r *groupedRun) { r.work(3*time.Second, "b") }, []string{"b"}},
		{"a group without its majority is exempt", Availability{},
			func(r *groupedRun) { r.pause(`"n3","n4"`); r.work(3*time.Second, "b") }, nil},
		{"the other group still has to serve", Availability{},
			func(r *groupedRun) { r.pause(`"n3","n4"`); r.work(3*time.Second, "ab") }, []string{"a"}},
		{"a replica is stuck, and non-members need not serve", Recovery{}, func(r *groupedRun) {
			r.work(time.Minute, "")
			r.observe("behind", "b", "n3", `{"index":3,"since_ns":1,"ahead":"n5","ahead_index":9}`)
		}, []string{"b"}},
		{"a replica is stuck until a later fault", Recovery{}, func(r *groupedRun) {
			r.work(time.Minute, "")
			r.observe("behind", "b", "n3", `{"index":3,"since_ns":1,"ahead":"n5","ahead_index":9}`)
			r.work(time.Second, "")
			r.pause(`"n3"`)
			r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "heal",
				Value: []byte(`{"outcome":"healed"}`)})
			r.work(time.Second, "")
		}, []string{"b"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newGroupedRun()
			c.run(r)
			in := &Input{History: &r.History, Promises: PromisesOf(&r.History)}
			res := Judge(t.Context(), in, []Checker{c.checker}).Results[0]
			var blamed []string
			for _, f := range res.Findings {
				blamed = append(blamed, f.Group)
				if !strings.HasPrefix(f.Summary(), "In group "+f.Group+", ") {
					t.Errorf("the summary %q does not name the group", f.Summary())
				}
			}
			want := Valid
			if c.blamed != nil {
				want = Invalid
			}
			if res.Validity != want || !slices.Equal(blamed, c.blamed) {
				t.Errorf("got %v in %q (%s), want %v in %q", res.Validity, blamed, res.Reason, want, c.blamed)
			}
		})
	}
}

func TestAGroupWithOtherMembersAtTheEndIsUndecided(t *testing.T) {
	for members, want := range map[string]Validity{"n4 n3": Invalid, "n2 n3 n4 n5": Unknown} {
		r := newGroupedRun()
		r.work(3*time.Second, "b")
		r.observe("final_status", "b", "n5", `{"role":"leader","term":1,"group_members":"`+members+`"}`)
		in := &Input{History: &r.History, Promises: PromisesOf(&r.History)}
		if v := Judge(t.Context(), in, []Checker{Availability{}}); v.Validity != want {
			t.Errorf("with the members %s: got %v (%s), want %v", members, v.Validity, v.Reason, want)
		}
	}
}

func TestAGroupWithoutRequestsNeedsALeaderAtTheEnd(t *testing.T) {
	for role, want := range map[string]Validity{"leader": Valid, "candidate": Unknown} {
		r := newGroupedRun()
		r.work(time.Second, "")
		r.Header.Groups = append(r.Header.Groups, history.Groups{{Name: "c"}}...)
		r.observe("status", "c", "n1", `{"role":"leader","term":1}`)
		r.observe("final_status", "c", "n1", `{"role":"`+role+`","term":9}`)
		in := &Input{History: &r.History, Promises: PromisesOf(&r.History)}
		v := Judge(t.Context(), in, []Checker{Availability{}, Recovery{}})
		if v.Validity != want || want == Unknown && !strings.Contains(v.Reason, "in group c, no node") {
			t.Errorf("with a %s: got %v (%s), want %v", role, v.Validity, v.Reason, want)
		}
		if details := string(v.Results[0].Details); !strings.Contains(details, `"unused_groups":["c"]`) {
			t.Errorf("the details of availability do not name the group: %s", details)
		}
	}
}

func TestAFieldThatCannotBeParsedIsNamed(t *testing.T) {
	const status = `{"role":"follower","unparsed":"applied \"-1\""}`
	for _, atEnd := range []bool{false, true} {
		r := newGroupedRun()
		r.observe("status", "b", "n4", status)
		if atEnd {
			r.observe("final_status", "b", "n4", status)
		}
		in := &Input{History: &r.History, Promises: PromisesOf(&r.History)}
		res := Judge(t.Context(), in, []Checker{Recovery{}}).Results[0]
		if len(res.Notes) != 1 || !strings.Contains(res.Notes[0], `n4 had applied "-1"`) {
			t.Errorf("got the notes %q, want one that names the field", res.Notes)
		}
		if (res.Validity == Unknown) != atEnd || strings.Contains(res.Reason, `"-1"`) != atEnd {
			t.Errorf("in the final status: %v; got %v (%s)", atEnd, res.Validity, res.Reason)
		}
	}
}
