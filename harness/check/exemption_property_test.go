package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// buggyRun is a generated run of three nodes, in which n1 leads and a bug shows on n1 or n2.
type buggyRun struct {
	generated
	node  string        // on which the bug shows
	at    time.Duration // when it shows
	log   string        // what that node logs at that time
	down  bool          // the process of that node has exited for good
	steps int
	// fails says which requests fail from at on, for somewhat longer than the limit. It may be nil.
	fails func(*history.Op) bool
}

const (
	buggyRunLength = 24 * time.Second
	killedExit     = `{"code":137,"asked":true,"actions":{"killed":true}}`
	terminatedExit = `{"code":143,"asked":true,"terminated":true,"actions":{"terminated":true}}`
	bootLines      = "starting\r\nready\r\n"
	goPanic        = "panic: lost my place"
)

func newBuggyRun(seed uint64, node string) *buggyRun {
	r := &buggyRun{generated: generated{rng: rand.New(rand.NewPCG(seed, 1))}, node: node}
	r.at = r.between(5*time.Second, 7*time.Second)
	for _, n := range []string{"n1", "n2", "n3"} {
		r.respond(0, n, 5)
	}
	return r
}

func (r *buggyRun) respond(at time.Duration, node string, term int) {
	role := "follower"
	if node == "n1" {
		role = "leader"
	}
	r.see(at, "status", node, fmt.Sprintf(`{"role":%q,"leader":"n1","term":%d}`, role, term))
}

func (r *buggyRun) exit(code int) {
	r.see(r.at, "exit", r.node, fmt.Sprintf(`{"code":%d}`, code))
	r.down = true
}

func (r *buggyRun) alarm(pattern, line string) {
	r.see(r.at, "alarm", r.node, fmt.Sprintf(`{"pattern":%q,"line":%q}`, pattern, line))
}

// step records the injection and the heal of a fault as the nemesis does. Each takes a while.
func (r *buggyRun) step(v timeline.FaultRecord, during interval) {
	r.steps++
	v.Step = r.steps
	record := func(at time.Duration, typ history.Type, v timeline.FaultRecord) {
		r.ops = append(r.ops, history.Op{Process: history.Nemesis, Type: typ, F: "added", Time: at,
			Value: encodeDetails(v)})
	}
	phase := func(action, outcome string, from, to time.Duration) {
		begin, end := v, v
		begin.Action, begin.Nodes = action, nil
		end.Action, end.Outcome, end.Majority = action, outcome, true
		record(from, history.Invoke, begin)
		record(to, history.Info, end)
	}
	phase("inject", "installed", during.From, during.From+during.Length()/4)
	phase("heal", "healed", during.To-during.Length()/4, during.To)
}

// check returns the verdict of the checkers of nodes and of the service.
func (r *buggyRun) check(t *testing.T) *Verdict {
	outage := interval{From: r.at, To: r.at + generatedLimit*3/2}
	r.rng = rand.New(rand.NewPCG(1, 1)) // an added fault does not change the requests
	r.work(buggyRunLength, func(op *history.Op) {
		if r.fails != nil && outage.From <= op.Time && op.Time < outage.To && r.fails(op) {
			op.Type, op.Error = history.Fail, "unavailable"
		}
	})
	in := r.input()
	logs := fstest.MapFS{"nodes/n1.log": {}, "nodes/n2.log": {}, "nodes/n3.log": {}}
	logs["nodes/"+r.node+".log"].Data = []byte(bootLines + r.log)
	in.Dir, in.History.Header.Started = logs, time.Unix(1e9, 0)
	logs["nodes/"+r.node+".times"] = &fstest.MapFile{Data: fmt.Appendf(nil, "0 %d\n%d %d\n",
		in.History.Header.Started.UnixMicro(),
		len(bootLines), in.History.Header.Started.Add(r.at).UnixMicro())}
	return Judge(t.Context(), in,
		[]Checker{OneLeader{}, monotonicTerms{}, NodeHealth{}, Availability{}, Recovery{}})
}

type plantedBug struct {
	name, node string
	plant      func(*buggyRun)
}

func plantedCrashes() []plantedBug {
	alarm := func(pattern, line string) plantedBug {
		return plantedBug{pattern, "n2", func(r *buggyRun) { r.alarm(pattern, line) }}
	}
	return []plantedBug{
		{"exit code 0", "n2", func(r *buggyRun) { r.exit(0) }},
		{"exit code 1", "n2", func(r *buggyRun) { r.exit(1) }},
		{"SIGKILL of unknown origin", "n2", func(r *buggyRun) { r.exit(137) }},
		{"SIGSEGV", "n2", func(r *buggyRun) { r.exit(139) }},
		{"a panic", "n2", func(r *buggyRun) { r.log = goPanic + "\n"; r.exit(2) }},
		{"a panic of a child", "n2", func(r *buggyRun) { r.log = goPanic + "\n" }},
		alarm("java-exception", `Exception in thread "a" java.lang.IllegalStateException`),
		alarm("rust-panic", "thread 'raft' panicked at log.rs:9:5:"),
	}
}

func plantedBugs() []plantedBug {
	outage := func(name string, fails func(*history.Op) bool) plantedBug {
		return plantedBug{name, "n2", func(r *buggyRun) { r.fails = fails }}
	}
	return append(plantedCrashes(),
		plantedBug{"a term falls", "n2", func(r *buggyRun) { r.respond(r.at, r.node, 4) }},
		plantedBug{"a term is forgotten", "n1", func(r *buggyRun) {
			r.step(timeline.FaultRecord{Harms: history.EndsProcess, Nodes: []string{r.node}},
				interval{From: r.at - time.Second, To: r.at})
			r.see(r.at-900*time.Millisecond, "exit", r.node, killedExit)
			r.respond(r.at, r.node, 1)
		}},
		plantedBug{"two leaders", "n2", func(r *buggyRun) { r.elect(r.at, r.node, 5) }},
		outage("the cluster is down", func(*history.Op) bool { return true }),
		outage("writes fail", func(op *history.Op) bool { return op.F == "write" }),
		outage("a node fails", func(op *history.Op) bool { return op.Node == "n2" }),
		outage("a key fails", func(op *history.Op) bool { return op.Key == "k1" }),
	)
}

// testBugsStayInvalid plants each bug with several seeds, and lets add extend the run. add returns
// a description of what it has added.
func testBugsStayInvalid(t *testing.T, bugs []plantedBug, seeds int, add func(*buggyRun) string) {
	for _, bug := range bugs {
		t.Run(bug.name, func(t *testing.T) {
			r := newBuggyRun(0, bug.node)
			bug.plant(r)
			if v := r.check(t); v.Validity != Invalid {
				t.Fatalf("the bug alone: got %v (%s), want invalid", v.Validity, v.Reason)
			}
			for seed := range uint64(seeds) {
				r := newBuggyRun(seed, bug.node)
				bug.plant(r)
				added := add(r)
				if v := r.check(t); v.Validity != Invalid {
					t.Fatalf("seed %d: got %v (%s) for the bug at %v, with %s",
						seed, v.Validity, v.Reason, r.at, added)
				}
			}
		})
	}
}

func TestAHarmlessFaultHidesNoBug(t *testing.T) {
	testBugsStayInvalid(t, plantedBugs(), 25, func(r *buggyRun) string {
		targets := [][]string{{"n1"}, {"n2"}, {"n3"}, {"n1", "n2", "n3"}}
		v := timeline.FaultRecord{Harms: history.HarmsNothing, Custom: r.rng.IntN(2) == 0,
			Nodes: targets[r.rng.IntN(len(targets))]}
		from := r.between(0, 12*time.Second) * time.Duration(min(r.rng.IntN(5), 1))
		during := interval{From: from, To: from + r.between(time.Millisecond, 10*time.Second)}
		r.step(v, during)
		return fmt.Sprintf("a harmless fault on %v during %v (custom: %t)", v.Nodes, during, v.Custom)
	})
}

// addConsequence records how the node of the bug reacts to a fault with the given harms.
func (r *buggyRun) addConsequence(harms history.Harms, during interval) string {
	exits := []string{""}
	for _, possible := range []struct {
		history.Harms
		exit string
	}{
		{history.EndsProcess | history.RestartsProcess, killedExit},
		{history.EndsProcess | history.RestartsProcess, terminatedExit},
		{history.FailsDisk | history.FillsDisk | history.ShortensFiles | history.SlowsDisk,
			`{"code":1,"asked":true,"bad_disk":true,"actions":{"disk_broken":true}}`},
		{history.LimitsMemory, `{"code":137,"oom":true,"actions":{"memory_limited":true}}`},
		{history.Misconfigures | history.ChangesMembers, `{"code":1}`},
	} {
		if harms.Any(possible.Harms) && !r.down {
			exits = append(exits, possible.exit)
		}
	}
	if harms.Any(history.ChangesMembers) {
		r.see(during.From, "membership", "n1",
			`{"op":"set-members","type":"invoke","members":["n1","n3"]}`)
	}
	exit := exits[r.rng.IntN(len(exits))]
	if exit != "" {
		// A process may give up on its disk just after the heal.
		at := r.between(during.From+1, during.To)
		if harms.Any(history.SlowsDisk) {
			at = during.To + r.between(0, time.Second)
		}
		r.see(at, "exit", r.node, exit)
		r.respond(during.To+time.Second, r.node, 5)
	}
	return exit
}

func TestALaterFaultHidesNoCrash(t *testing.T) {
	var all []history.Harms
	for harm := history.EndsProcess; harm < history.HarmsNothing; harm <<= 1 {
		all = append(all, harm)
	}
	testBugsStayInvalid(t, plantedCrashes(), 6*len(all), func(r *buggyRun) string {
		v := timeline.FaultRecord{Harms: all[r.rng.IntN(len(all))], Custom: r.rng.IntN(2) == 0,
			Nodes: []string{r.node}}
		if r.rng.IntN(3) == 0 {
			v.Harms |= all[r.rng.IntN(len(all))]
		}
		from := r.at + r.between(receiveSlack+time.Millisecond, 3*time.Second)
		during := interval{From: from, To: from + r.between(time.Millisecond, 3*time.Second)}
		r.step(v, during)
		return fmt.Sprintf("%v during %v (custom: %t), and the exit %q", v.Harms, during, v.Custom,
			r.addConsequence(v.Harms, during))
	})
}

// A fault may do other things for a long time before it stops a node.
func TestALaterStopHidesNoCrash(t *testing.T) {
	testBugsStayInvalid(t, plantedCrashes(), 10, func(r *buggyRun) string {
		stopAt := r.at + r.between(time.Millisecond, 3*time.Second)
		v := timeline.FaultRecord{Harms: history.RestartsProcess, Nodes: []string{"n1", "n2", "n3"}}
		if r.rng.IntN(2) == 0 {
			v = timeline.FaultRecord{Harms: history.EndsProcess, Custom: true, Stops: true,
				Nodes: []string{r.node}}
		}
		r.step(v, interval{From: r.at - r.between(0, 3*time.Second), To: stopAt + time.Second})
		r.see(stopAt, timeline.Stopping, r.node, "{}")
		if !r.down {
			r.see(stopAt+time.Millisecond, "exit", r.node, terminatedExit)
		}
		r.respond(stopAt+time.Second, r.node, 5)
		return fmt.Sprintf("a stop at %v (custom: %t)", stopAt, v.Custom)
	})
}

func TestAFailedCommandExemptsOnlyTheNextStart(t *testing.T) {
	// failCommand adds a fault that stops a node, and whose command on that node's data then fails.
	failCommand := func(r *buggyRun, node string, healAt time.Duration) {
		from := healAt - time.Second
		r.step(timeline.FaultRecord{Harms: history.EndsProcess, Custom: true, Stops: true,
			Nodes: slices.Compact([]string{node, r.node})}, interval{From: from, To: healAt})
		r.see(from+time.Millisecond, "exit", node, killedExit)
		r.see(from+2*time.Millisecond, action.DataInDoubt, node, `{"error":"exit status 1"}`)
		r.respond(healAt, node, 5)
	}
	testBugsStayInvalid(t, plantedCrashes(), 10, func(r *buggyRun) string {
		if r.rng.IntN(2) == 0 {
			failCommand(r, "n3", r.at+time.Millisecond)
			return "a failed command on another node"
		}
		failCommand(r, r.node, r.at-r.between(2001*time.Millisecond, 3*time.Second))
		return "a failed command before the last heal"
	})
	for _, bug := range plantedCrashes() {
		r := newBuggyRun(0, bug.node)
		bug.plant(r)
		if r.log != "" && !r.down {
			continue // only a report that belongs to an exit can be exempt
		}
		failCommand(r, r.node, r.at+time.Millisecond)
		if v := r.check(t); v.Validity == Invalid {
			t.Errorf("%s on the data of a failed command: got invalid (%s)", bug.name, v.Reason)
		}
	}
}

func TestAFailedActionGetsANoteAlthoughTheFaultWasTested(t *testing.T) {
	r := newBuggyRun(0, "n2")
	v := timeline.FaultRecord{Harms: history.EndsProcess, Custom: true, Nodes: []string{"n2"}}
	r.step(v, interval{From: time.Second, To: 2 * time.Second})
	v.Step, v.Action, v.Outcome, v.Reason = 2, "inject", "indeterminate", "run fsck: exit status 1"
	r.ops = append(r.ops, history.Op{Process: history.Nemesis, Type: history.Info, F: "added",
		Time: 3 * time.Second, Value: encodeDetails(v)})
	r.work(5*time.Second, func(*history.Op) {})
	got := Coverage{}.Check(t.Context(), r.input()).Notes
	want := []string{"The fault added failed at 3.000 s: run fsck: exit status 1"}
	if !slices.Equal(got, want) {
		t.Errorf("got the notes %q, want %q", got, want)
	}
}

// A crash in reaction to SIGTERM stays exempt.
func TestAThreadMayCrashOnceItsNodeIsStopping(t *testing.T) {
	r := newBuggyRun(0, "n2")
	r.step(timeline.FaultRecord{Harms: history.EndsProcess, Custom: true, Stops: true,
		Nodes: []string{r.node}}, interval{From: r.at - time.Second, To: r.at + time.Second})
	r.see(r.at-time.Millisecond, timeline.Stopping, r.node, "{}")
	r.alarm("java-exception", `Exception in thread "a" java.lang.InterruptedException`)
	r.see(r.at+time.Millisecond, "exit", r.node, terminatedExit)
	r.respond(r.at+time.Second, r.node, 5)
	if v := r.check(t); v.Validity != Valid {
		t.Errorf("got %v (%s), want valid", v.Validity, v.Reason)
	}
}

// A process may give up on a failing disk before raftcheck kills it, or just after the heal.
func TestACrashUnderADiskFaultStaysExempt(t *testing.T) {
	const onBadDisk = `{"code":2,"asked":true,"bad_disk":true,"actions":{"disk_broken":true}}`
	for _, harms := range []history.Harms{
		history.FailsDisk, history.SlowsDisk, history.EndsProcess | history.LosesData,
	} {
		for _, exitAfter := range []time.Duration{time.Millisecond, 1500 * time.Millisecond} {
			r := newBuggyRun(0, "n2")
			r.step(timeline.FaultRecord{Harms: harms, Nodes: []string{r.node}},
				interval{From: r.at - 4*time.Second, To: r.at + 200*time.Millisecond})
			r.log = goPanic + "\n"
			r.alarm("java-exception", `Exception in thread "a" java.io.IOException`)
			r.see(r.at+exitAfter, "exit", r.node, onBadDisk)
			r.respond(r.at+2*time.Second, r.node, 5)
			if v := r.check(t); v.Validity != Valid {
				t.Errorf("%v, exit after %v: got %v (%s)", harms, exitAfter, v.Validity, v.Reason)
			}
		}
	}
}
