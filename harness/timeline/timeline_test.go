package timeline_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// read makes a history of three nodes from lines such as "5 inject kill n1" and "6 exit n1
// {"code":137,"asked":true}", which begin with a time in seconds. A fault takes 0.1 s to inject and
// to heal.
func read(t *testing.T, lines ...string) *timeline.Timeline {
	t.Helper()
	h := &history.History{Complete: true, Header: history.Header{Nodes: []string{"n1", "n2", "n3"}}}
	steps := map[string]int{}
	add := func(at float64, op history.Op) {
		op.Index, op.Time = int64(h.Ops.Len()), time.Duration(at*1000)*time.Millisecond
		if op.Type == 0 {
			op.Type = history.Info
		}
		h.Ops.Append(history.Upgrade(op))
	}
	for _, line := range lines {
		var at float64
		var what, about string
		if _, err := fmt.Sscan(line, &at, &what, &about); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		rest := strings.Join(strings.Fields(line)[3:], " ")
		switch what {
		case "inject", "heal":
			if what == "inject" {
				steps[about] = len(steps) + 1
			}
			v := fmt.Sprintf(`{"step":%d,"action":%q`, steps[about], what)
			outcome := map[string]string{"inject": "installed", "heal": "healed"}[what]
			named, effects, hasEffects := strings.Cut(rest, " {")
			if hasEffects {
				v += `,"effects":{` + effects
			}
			nodes := `["` + strings.ReplaceAll(named, " ", `","`) + `"]`
			majority := about != "kill-all" || what == "heal"
			add(at, history.Op{Process: history.Nemesis, Type: history.Invoke, F: about,
				Value: fmt.Appendf(nil, `{"step":%d,"action":%q}`, steps[about], what)})
			add(at+0.1, history.Op{Process: history.Nemesis, F: about, Value: fmt.Appendf(nil,
				`%s,"outcome":%q,"nodes":%s,"majority":%t}`, v, outcome, nodes, majority)})
		case "skip": // it waited for a leader
			v := fmt.Sprintf(`{"step":%d,"action":"inject"`, 100+h.Ops.Len())
			add(at, history.Op{Process: history.Nemesis, Type: history.Invoke, F: about,
				Value: []byte(v + "}")})
			add(at+5, history.Op{Process: history.Nemesis, F: about,
				Value: []byte(v + `,"outcome":"skipped","majority":true}`)})
		case "change": // of the members, with the given outcome
			changesMembers, _ := json.Marshal(history.ChangesMembers)
			v := fmt.Sprintf(`{"step":%d,"harms":%s`, 100+h.Ops.Len(), changesMembers)
			for _, end := range [][2]string{{"inject", about}, {"heal", "healed"}} {
				add(at, history.Op{Process: history.Nemesis, Type: history.Invoke, F: "membership-step",
					Value: fmt.Appendf(nil, `%s,"action":%q}`, v, end[0])})
				add(at, history.Op{Process: history.Nemesis, F: "membership-step",
					Value: fmt.Appendf(nil, `%s,"action":%q,"outcome":%q}`, v, end[0], end[1])})
			}
		case "ok":
			op := history.Op{Process: 1, Type: history.Invoke, F: "read", Node: about}
			add(at, op)
			op.Type = history.Ok
			add(at+0.1, op)
		case "phase":
			add(at, history.Op{Process: history.Observer, F: "phase", Value: []byte(`"` + about + `"`)})
		default:
			add(at, history.Op{Process: history.Observer, F: what, Node: about, Value: []byte(rest)})
		}
	}
	return timeline.New(h)
}

// states describes the states of a node: "serving to 2, stopped by kill to 5".
func states(t *timeline.Timeline, node string) string {
	var b strings.Builder
	for _, s := range t.States(node) {
		fmt.Fprintf(&b, "%v", s.State)
		if s.Cause >= 0 {
			fmt.Fprintf(&b, " by %s", t.Faults[s.Cause].Name)
		}
		if s.Peers != nil {
			fmt.Fprintf(&b, " from %s", strings.Join(s.Peers, " and "))
		}
		fmt.Fprintf(&b, " to %g, ", s.To.Seconds())
	}
	return strings.TrimSuffix(b.String(), ", ")
}

func TestStatesOfANode(t *testing.T) {
	for _, c := range []struct {
		why   string
		lines []string
		want  string
	}{
		{"nothing happens", []string{"1 phase work", "9 phase done"}, "booting to 1, serving to 9"},
		{"it is killed, and boots until it answers", []string{"1 phase work", "2 inject kill n1",
			`2 exit n1 {"code":137,"asked":true}`, "4 heal kill n1", `4.6 status n1 {}`, "9 phase done"},
			"booting to 1, serving to 2, stopped by kill to 4.1, booting by kill to 4.6, serving to 9"},
		{"it does not answer any more", []string{"1 phase work",
			"2 inject kill n1", `2 exit n1 {"code":137,"asked":true}`, "4 heal kill n1", "9 phase done"},
			"booting to 1, serving to 2, stopped by kill to 4.1, booting by kill to 9"},
		{"it exits by itself, and is started when all is healed", []string{"1 phase work",
			`2 exit n1 {"code":2}`, "4 heal heal n1", `4.5 status n1 {"role":"follower"}`, "9 phase done"},
			"booting to 1, serving to 2, exited to 4.1, booting to 4.5, serving to 9"},
		{"it is paused while it is cut off", []string{"2 inject partition-leader n1", "3 inject pause n1",
			"4 heal pause n1", "5 heal partition-leader n1", "9 phase done"}, "serving to 2.1, " +
			"cut off by partition-leader to 3.1, paused by pause to 4.1, " +
			"cut off by partition-leader to 5.1, serving to 9"},
		{"it is cut off, and the history says from whom", []string{
			`2 inject partition-leader n1 {"n1":{"cut_from":["n2"]},"n3":{"cut_from":["n1"]}}`,
			"9 phase done"},
			"serving to 2.1, cut off by partition-leader from n2 and n3 to 9"},
		{"another node is cut off", []string{
			`2 inject partition-leader n3 {"n1":{"cut_from":["n3"]},"n3":{"cut_from":["n1","n2"]}}`,
			"9 phase done"}, "serving to 9"},
		{"one node of several is paused", []string{
			`2 inject reactive-leader-pause n1 n2 {"n1":{"process":"paused"},"n2":{"process":"stopped"}}`,
			"9 phase done"}, "serving to 2.1, paused by reactive-leader-pause to 9"},
		{"it has no processor", []string{`3 starved n1 {"for_ns":1000000000,"waited_ns":900000000}`,
			`4 starved n1 {"for_ns":1000000000,"waited_ns":900000000}`, "9 phase done"},
			"serving to 2, starved to 4, serving to 9"},
		{"it leaves and comes back", []string{
			`2 membership n2 {"op":"set-members","members":["n2","n3"],"type":"invoke"}`,
			`4 membership n2 {"op":"set-members","members":["n1","n2","n3"],"type":"invoke"}`,
			`5 status n1 {"role":"follower"}`, "9 phase done"},
			"serving to 2, not a member to 5, serving to 9"},
		{"raftcheck loses its client driver", []string{"3 ok n2",
			`5 helper_lost - {"helper":"client driver"}`, "9 phase done"}, "serving to 3.1, unknown to 9"},
	} {
		if diff := cmp.Diff(c.want, states(read(t, c.lines...), "n1")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.why, diff)
		}
	}
}

func TestCauseOfAnExit(t *testing.T) {
	killed := []string{"2 inject kill n1"}
	for _, c := range []struct {
		why    string
		before []string
		exit   string // of n1, at 2.05 s
		after  []string
		want   string
	}{
		{"nothing was done to it", nil, `{"code":0}`, nil, "itself"},
		{"it was killed", killed, `{"code":137,"asked":true}`, nil, "kill"},
		{"a shell exits when its child was killed", killed, `{"code":0}`, nil, "kill"},
		{"the same, and the runtime says so, however late", []string{"1 inject kill n1"},
			`{"code":0,"actions":{"killed":true}}`, nil, "kill"},
		{"another node was killed", []string{"2 inject kill n2"}, `{"code":0}`, nil, "itself"},
		{"it exits long after it was started again", []string{"1 inject kill n1", "1.2 heal kill n1"},
			`{"code":0}`, nil, "itself"},
		{"it gave up on its disk", []string{"1 inject disk-eio n1"}, `{"code":2,"asked":true}`, nil,
			"disk-eio"},
		{"the kernel killed it, and it had little memory", []string{"1 inject memory n1"},
			`{"code":137,"oom":true}`, nil, "memory"},
		{"the kernel killed it without a memory fault", nil, `{"code":137,"oom":true}`, nil,
			"itself"},
		{"a launcher whose child the kernel killed", []string{"1 inject memory n1"},
			`{"code":1,"actions":{"memory_limited":true}}`, nil, "memory"},
		{"its agent ended with it", nil, `{"code":137}`, []string{`3 helper_lost n1 {"helper":"agent"}`},
			"raftcheck"},
		{"it had been removed", []string{"1 inject membership-remove n1",
			`1.5 membership n2 {"op":"set-members","members":["n2","n3"],"type":"invoke"}`}, `{"code":0}`,
			nil, "membership-remove"},
		{"it panicked when it had been removed", []string{
			`1.5 membership n2 {"op":"set-members","members":["n2","n3"],"type":"invoke"}`}, `{"code":2}`,
			nil, "itself"},
	} {
		tl := read(t, append(append(c.before, "2.05 exit n1 "+c.exit), c.after...)...)
		got := map[timeline.Cause]string{timeline.Itself: "itself",
			timeline.Raftcheck: "raftcheck"}[tl.Exits[0].Cause]
		if by := tl.Exits[0].Cause; by >= 0 {
			got = tl.Faults[by].Name
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.why, got, c.want)
		}
	}
}

// TestDamage checks that a failure to boot is attributed to the fault that damaged the disk.
func TestDamage(t *testing.T) {
	lines := []string{"1 phase work", "2 inject disk-power n1", `2 exit n1 {"code":137,"asked":true}`,
		"3 heal disk-power n1", `3.5 exit n1 {"code":1}`, "4 inject pause n1", "5 heal pause n1",
		"5.5 inject kill n2", "6 heal kill n2"}
	tl := read(t, lines...)
	if x := tl.Exits[1]; !x.Booting || x.Cause != timeline.Itself {
		t.Errorf("the second exit: got %+v, want one of a booting node by itself", x)
	}
	for _, c := range []struct {
		booting bool
		want    string
	}{{true, "disk-power"}, {false, "pause"}} {
		if f, ok := tl.Damage("n1", 7*time.Second, c.booting); !ok || f.Name != c.want {
			t.Errorf("booting %t: got %q, want %q", c.booting, f.Name, c.want)
		}
	}
	if f, _ := tl.Damage("n1", 2900*time.Millisecond, true); f.Name != "disk-power" {
		t.Errorf("before the disk is healed: got %q, want disk-power", f.Name)
	}
	if f, ok := tl.Damage("n3", 7*time.Second, true); ok {
		t.Errorf("a node without faults: got %q, want none", f.Name)
	}
}

func TestABootingNodeIsNotUp(t *testing.T) {
	nodes := read(t, "2 phase work", "3 inject kill n1", `3 exit n1 {"code":137,"asked":true}`,
		"4 heal kill n1", `9 status n1 {"role":"follower"}`)
	// It may take as long to boot as the cluster did: two seconds.
	for from, want := range map[time.Duration]bool{5 * time.Second: false, 7 * time.Second: true} {
		s := timeline.Interval{From: from, To: from + time.Second}
		if up := nodes.UpUntil("n1", s) == s.To; up != want {
			t.Errorf("up at %v: %t, want %t", from, up, want)
		}
	}
}

func TestTimeToConverge(t *testing.T) {
	nodes := read(t, "3 inject pause n1", "6 heal pause n1", "9 inject pause n1", "10 heal pause n1",
		"10.5 phase final")
	for _, c := range []struct {
		changed, read time.Duration // in milliseconds
		want          bool
	}{
		{1000, 1049, false}, {1000, 2500, true}, {1000, 5000, false}, {1000, 6500, false},
		{1000, 8000, true}, {1000, 10600, true}, {10400, 10600, false},
	} {
		got := nodes.HadTimeToConverge(c.changed*time.Millisecond, c.read*time.Millisecond)
		if got != c.want {
			t.Errorf("from %d to %d ms: got %t, want %t", c.changed, c.read, got, c.want)
		}
	}
}

func TestMajorities(t *testing.T) {
	all := []string{"1 phase work", "2 inject kill-all n1 n2 n3",
		`2 exit n1 {"code":137,"asked":true}`, `2 exit n2 {"code":137,"asked":true}`,
		`2 exit n3 {"code":137,"asked":true}`, "4 heal kill-all n1 n2 n3"}
	leads := []string{`0 status n1 {"role":"leader","term":1}`}
	for _, c := range []struct {
		why   string
		lines []string
		want  string
	}{
		{"nothing happens", []string{"1 phase work"}, "1-"},
		{"the leader is hit, and not the other two", append(leads, "2 inject pause n1",
			"3 heal pause n1", "5 inject pause n1"), "0-2.1 2.1-5.1 5.1-"},
		{"any node may lead", []string{"2 inject pause n1", "3 heal pause n1"}, "0-2.1 2.1-"},
		{"another node is hit again and again", append(leads, "2 inject pause n3", "3 heal pause n3",
			"5 inject kill n3", "6 heal kill n3", `8 exit n3 {"code":2}`), "0-"},
		{"each fault leaves another majority", append(leads, "2 inject pause n2", "4 heal pause n2",
			"5 inject pause n3", "6 heal pause n3"), "0-5 4.1-"},
		{"a node is cut off, and the history says from whom", append(leads, "2 inject partition n3 "+
			`{"n3":{"cut_from":["n1","n2"]},"n1":{"cut_from":["n3"]}}`, "4 heal partition n3"), "0-"},
		{"the other nodes cannot talk to each other", append(leads, "2 inject partition n3 "+
			`{"n1":{"cut_from":["n2"]},"n2":{"cut_from":["n1"]}}`, "4 heal partition n3"), "0-2 2.1-4 4.1-"},
		{"it is not known what a fault does", append(leads, "2 inject partition n3",
			"4 heal partition n3"), "0-2 2.1-4 4.1-"},
		{"a fault comes again and again", append(leads, `2 inject partition n3 {"n3":{"repeated":true}}`,
			"4 heal partition n3"), "0-2 2.1-4 4.1-"},
		{"a fault times out waiting for a leader", append(leads, "2 inject pause n1", "3 skip pause -"),
			"0-2.1 2.1-"},
		{"nodes return before the store had time for an election", append(leads, "1.5 phase work",
			"2 inject pause n3", "4 heal pause n3", "4.2 inject pause n3", "5 heal pause n3",
			"6 inject pause n3", "8 heal pause n3"), "1.5-5.1 5.1-"},
		{"all were killed, and two have answered", append(all, `4.5 status n2 {"role":"follower"}`,
			`4.7 status n3 {"role":"leader"}`), "1-2 4.7-"},
		{"all were killed, and none answers", append(all, "9 phase done"), "1-2 5.1-"},
		{"one never comes back while the others serve, and another is hit", append(leads,
			"1 phase work", "2 inject kill n2", `2 exit n2 {"code":137,"asked":true}`, "3 heal kill n2",
			"5 ok n1", "6 inject pause n3", "9 heal pause n3"), "1-6 9.1-"},
		{"two exit", append(leads, `2 exit n2 {"code":2}`, `3 exit n3 {"code":2}`,
			`4 status n2 {"role":"follower"}`), "0-3 4-"},
		{"the leader is slow, which is a hindrance", append(leads, "2 inject network-loss n1",
			"4 heal network-loss n1"), "0-2 2.1-4 4.1-"},
		{"a change that would need a paused node may take effect", append(leads, "1 inject pause n2",
			`2 membership n1 {"op":"set-members","members":["n1","n2"],"type":"info"}`,
			`5 membership n1 {"op":"set-members","members":["n1","n2","n3"],"type":"ok"}`), "0-2 5-"},
		{"one exits while another is paused", []string{"1 inject pause n2", `2 exit n1 {"code":2}`},
			"0-1.1 1.1-2"},
		{"one is asked to leave while another is paused", []string{"1 inject pause n2",
			`2 membership n1 {"op":"set-members","members":["n2","n3"],"type":"invoke"}`}, "0-1.1 1.1-2"},
		{"two are asked to leave, and nothing is broken", append(leads,
			`2 membership n1 {"op":"set-members","members":["n1"],"type":"invoke"}`), "0-2 2-"},
	} {
		got := ""
		for _, s := range read(t, c.lines...).Majorities() {
			got += fmt.Sprintf(" %g-", s.From.Seconds())
			if s.To != history.Never {
				got += fmt.Sprintf("%g", s.To.Seconds())
			}
		}
		if got = strings.TrimSpace(got); got != c.want {
			t.Errorf("%s: got %s, want %s", c.why, got, c.want)
		}
	}
}

func TestExitsUnderACustomFault(t *testing.T) {
	const (
		crash  = `3 exit n1 {"code":2}`
		killed = `3 exit n1 {"code":137,"asked":true}`
		answer = `4 status n1 {}`
		again  = `5 exit n1 {"code":2}`
	)
	for _, c := range []struct {
		why, declares string
		events        []string
		excused       bool // the last exit
	}{
		{"it ends processes", `["ends_process"],"custom":true`, []string{crash}, true},
		{"it restarts processes", `["restarts_process"],"custom":true`, []string{crash}, true},
		{"it fills disks", `["fills_disk"],"custom":true`, []string{crash, again}, true},
		{"it repeats the crash", `["ends_process"],"custom":true`, []string{crash, answer, again}, true},
		{"the store crashes at boot", `["ends_process"],"custom":true`, []string{crash, again}, false},
		{"it uses signals", `["ends_process"],"custom":true`, []string{killed, answer, again}, false},
		{"another fault used a signal", `["ends_process"],"custom":true`,
			[]string{"2 inject kill n1", killed, "3.5 heal kill n1", answer, again}, true},
		{"it only pauses", `["pauses_process"],"custom":true`, []string{crash}, false},
		{"it harms nothing", `[],"custom":true`, []string{crash}, false},
		{"it is built in", `["ends_process"]`, []string{crash}, false},
		{"it hit another node", `["ends_process"],"custom":true`, []string{`3 exit n2 {}`}, false},
		{"it was healed", `["ends_process"],"custom":true`, []string{"2 heal own n1", crash}, false},
	} {
		tl := read(t, append([]string{`1 inject own n1 {},"harms":` + c.declares}, c.events...)...)
		last := tl.Exits[len(tl.Exits)-1]
		if got := last.Cause != timeline.Itself; got != c.excused {
			t.Errorf("%s: the exit is excused: got %t, want %t", c.why, got, c.excused)
		}
		panics := slices.Repeat([]string{"panic: failpoint"}, len(tl.Exits))
		exemptions := tl.CrashExemptions(last.Op.Node, panics)
		e := exemptions[len(panics)-1]
		if got := e.Name != "" && !e.Uncertain; got != c.excused {
			t.Errorf("%s: the panic is excused: got %t, want %t", c.why, got, c.excused)
		}
	}
}

func TestNoMajorityIsAssumedWhileTheMembersAreUncertain(t *testing.T) {
	for outcome, want := range map[string]bool{"skipped": false, "installed": true} {
		got := false
		for _, s := range read(t, "1 change indeterminate", "2 change "+outcome, "3 skip kill",
			"9 phase done").Majorities() {
			got = got || s.From < 5*time.Second && 5*time.Second < s.To
		}
		if got != want {
			t.Errorf("the next change is %s: got a majority %v, want %v", outcome, got, want)
		}
	}
}

func TestEachExitOfACrashLoopHasItsLastLines(t *testing.T) {
	const exit, lines = `exit n1 {"code":1}`, `last_words n1 {"lines":["bad format"]}`
	var got [][]string
	for _, x := range read(t, "1 "+exit, "1.03 "+exit, `1.06 exit n1 {"code":137,"asked":true}`,
		"1.1 "+lines, "1.1 "+lines).Exits {
		got = append(got, x.Lines)
	}
	if d := cmp.Diff([][]string{{"bad format"}, {"bad format"}, nil}, got); d != "" {
		t.Errorf("last lines (-want +got)\n%s", d)
	}
}
