package nemesis

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// commandSystem describes a fake store as a running cluster.
type commandSystem struct {
	sut.System
	described *attachspec.Cluster
}

func (s commandSystem) Attached() *attachspec.Cluster { return s.described }

// commandCluster is a fake cluster whose signals and starts take as long as slow commands.
type commandCluster struct {
	cluster.Cluster
	onlyAttached
	failure error
	exits   []cluster.Exit
}

// onlyAttached has the other methods of an attached cluster, which these tests do not call.
type onlyAttached struct{ cluster.Attached }

const commandTime = 50 * time.Second

func (c *commandCluster) Fail(err error) { c.failure = err }

func (c *commandCluster) ReportExit(x cluster.Exit) { c.exits = append(c.exits, x) }

func (c *commandCluster) Host(id sut.NodeID) cluster.Host {
	h := c.Cluster.Host(id)
	return commandHost{h, h.(cluster.ClockSkewer)}
}

type commandHost struct {
	cluster.Host
	cluster.ClockSkewer
}

func (h commandHost) Signal(ctx context.Context, sig cluster.Signal) error {
	time.Sleep(commandTime)
	return h.Host.Signal(ctx, sig)
}

func (h commandHost) Start(ctx context.Context) error {
	time.Sleep(commandTime)
	return h.Host.Start(ctx)
}

// withCommands returns a nemesis with one step, for three running nodes that have the endpoint.
func withCommands(t *testing.T, endpoint string, step Step) *Nemesis {
	t.Helper()
	env := up(t, 3)
	c := &attachspec.Cluster{Timeout: time.Minute,
		Commands: map[attachspec.Action]func(attachspec.Call) ([]string, error){}}
	for _, a := range []attachspec.Action{attachspec.Kill, attachspec.Stop, attachspec.Pause,
		attachspec.CutLink, attachspec.ShiftClock} {
		c.Commands[a] = func(attachspec.Call) ([]string, error) { return nil, nil }
		c.Commands[attachspec.BuiltInUndo()[a]] = c.Commands[a]
	}
	for _, id := range env.voters() {
		c.Nodes = append(c.Nodes, attachspec.Node{ID: id, Endpoint: endpoint})
	}
	env.System, env.Cluster = commandSystem{env.System, c}, &commandCluster{Cluster: env.Cluster}
	n, err := New(env, Schedule{Steps: []Step{step}}, 0, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestFaultsOfSlowCommandsAreVerifiedOrSayWhyNot(t *testing.T) {
	for _, c := range []struct{ fault, endpoint, unverified string }{
		{"kill", "db:1", ""}, {"pause", "db:1", ""}, {"rolling-restart", "db:1", ""},
		{"kill", "", "endpoints"}, {"kill-loop", "", "endpoints"},
		{"partition-leader", "db:1", "packets"}, {"reactive-stale-follower", "db:1", "packets"},
		{"clock-jump", "db:1", "clocks"},
	} {
		synctest.Test(t, func(t *testing.T) {
			target := Catalog{}.lookup(c.fault).Targets()[0]
			n := withCommands(t, c.endpoint, Step{ID: 1, Fault: c.fault, Target: target})
			in, out := act(t, n), act(t, n)
			got := faultrecord.UnverifiedIn(in.Evidence)
			if in.Outcome != Installed || out.Outcome != Healed || (got == "") != (c.unverified == "") ||
				!strings.Contains(got, c.unverified) {
				t.Errorf("%+v: injected %+v, healed %+v", c, in, out)
			}
		})
	}
}

// supervisedAdmin gets a response from every node, except for a moment after the first command.
type supervisedAdmin struct {
	Admin
	killed time.Time
}

func (a supervisedAdmin) Status(context.Context, sut.NodeID) (sut.Status, error) {
	if down := time.Since(a.killed); down >= 0 && down < 300*time.Millisecond {
		return sut.Status{}, errExited
	}
	return sut.Status{}, nil
}

func TestANodeThatSurvivesItsCommandEndsTheRun(t *testing.T) {
	for _, name := range []string{"kill", "stop", "pause"} {
		synctest.Test(t, func(t *testing.T) {
			n := withCommands(t, "db:1", Step{ID: 1, Fault: name, Target: "n2"})
			n.env.Admin = supervisedAdmin{n.env.Admin, time.Now().Add(commandTime)}
			v := act(t, n)
			if failure := n.env.Cluster.(*commandCluster).failure; v.Outcome != Indeterminate ||
				v.Evidence != nil || !strings.Contains(v.Reason, "attach."+name) || failure == nil {
				t.Errorf("%s: got %+v, and the run's error is %v", name, v, failure)
			}
		})
	}
}

func TestAFaultLastsAsPlannedAfterASlowCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		step := Step{ID: 1, Fault: "kill", Target: "n2", For: 3 * time.Second}
		n := withCommands(t, "db:1", step)
		began := time.Now()
		op, _ := n.checkedNext(t, 0)
		done := n.Do(t.Context(), op)
		done.Time = time.Since(began)
		n.checkedUpdate(t, done)
		heal, _ := n.checkedNext(t, done.Time)
		if heal.Time.Round(time.Second/10) != commandTime+step.For {
			t.Errorf("the heal is at %v, want %v", heal.Time, commandTime+step.For)
		}
	})
}

func TestPlansAndProgramsCannotAskForMoreThanTheCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := withCommands(t, "", Step{ID: 1, Fault: "kill"})
		for step, want := range map[string]string{
			"fault: rolling-restart":        "attach.endpoints",
			"fault: disk-empty":             "starts itself",
			"fault: kill, on: disk_sync":    "agents",
			"fault: kill, on: first_commit": "attach.log",
			"fault: kill, during: snapshot": "attach.log",
		} {
			plan := strings.NewReader("steps: [{at: 1s, for: 1s, " + step + "}]")
			_, err := Catalog{}.ReadPlan(plan, time.Minute, 3, n.env.System)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", step, err, want)
			}
		}
		n.external = &externalConn{numVoters: 3}
		err := n.handleCommand([]byte(`{"id":"a","do":"inject","fault":"membership-remove"}`), 0)
		if err == nil || !strings.Contains(err.Error(), "starts itself") {
			t.Errorf("external command: got %v, want a refusal", err)
		}
	})
}

func TestAPortThatStaysOpenLeavesAFaultUnverified(t *testing.T) {
	for _, name := range []string{"kill", "stop", "pause"} {
		synctest.Test(t, func(t *testing.T) {
			n := withCommands(t, "db:1", Step{ID: 1, Fault: name, Target: "n2"})
			n.env.Admin = supervisedAdmin{Admin: n.env.Admin}
			attachspec.Of(n.env.System).Nodes[1].OnlyPort = true
			if v := act(t, n); v.Outcome != Installed || faultrecord.UnverifiedIn(v.Evidence) == "" {
				t.Errorf("%s: got %+v, want an unverified fault", name, v)
			}
		})
	}
}

// podDeletion is a custom fault whose command returns at once. Its node ends after a delay.
type podDeletion struct {
	Fault
	delay time.Duration
}

func (f podDeletion) Inject(ctx context.Context, env *Env, _ Step) (Effect, error) {
	host := env.Cluster.(*commandCluster).Cluster.Host("n2")
	time.AfterFunc(f.delay, func() { _ = host.Signal(ctx, cluster.Kill) })
	return Effect{Nodes: []sut.NodeID{"n2"}}, nil
}

func TestACustomFaultReportsTheExitOfItsNode(t *testing.T) {
	for _, c := range []struct {
		endpoint string
		delay    time.Duration
		exits    int
	}{{"db:1", 30 * time.Second, 1}, {"db:1", time.Hour, 0}, {"", time.Hour, 1}} {
		synctest.Test(t, func(t *testing.T) {
			step := Step{ID: 1, Fault: "kill", Target: "n2"}
			env := withCommands(t, c.endpoint, step).env
			inject := targeted(injectCustom(podDeletion{delay: c.delay}, history.RestartsProcess))
			_, err := inject(t.Context(), env, step)
			if exits := env.Cluster.(*commandCluster).exits; err != nil || len(exits) != c.exits {
				t.Errorf("%+v: got the exits %v and the error %v", c, exits, err)
			}
		})
	}
}
