package harness_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads"
)

var errKilled = errors.New("signal: killed")

// killableClients end when gone is closed.
type killableClients struct {
	harness.Clients
	gone chan struct{}
}

func (c killableClients) Gone() <-chan struct{} { return c.gone }
func (c killableClients) Err() error            { return errKilled }

func (c killableClients) Do(ctx context.Context, op history.Op) clientdriver.Done {
	select {
	case <-c.gone:
		op.Type, op.Error = history.Info, history.OwnTrouble("the client driver is gone")
		return clientdriver.Done{Op: op}
	default:
		return c.Clients.Do(ctx, op)
	}
}

// agentRuntime is a runtime with an agent beside node n1, which ends together with its node.
type agentRuntime struct {
	cluster.Runtime
	gone chan struct{}
}

func (a agentRuntime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	c, err := a.Runtime.Up(ctx, spec)
	if err != nil {
		return nil, err
	}
	all := &agentCluster{Managed: c.(cluster.Managed), gone: a.gone,
		exits: make(chan cluster.Exit, 16)}
	go func() {
		defer close(all.exits)
		gone := a.gone
		for {
			select {
			case e, ok := <-c.Exits():
				if !ok {
					return
				}
				all.exits <- e
			case <-gone:
				gone = nil
				all.exits <- cluster.Exit{Node: "n1", At: time.Now(), Code: 137}
			}
		}
	}()
	return all, nil
}

type agentCluster struct {
	cluster.Managed
	gone  chan struct{}
	exits chan cluster.Exit
}

func (c *agentCluster) Exits() <-chan cluster.Exit { return c.exits }
func (c *agentCluster) Host(id sut.NodeID) cluster.Host {
	if id != "n1" {
		return c.Managed.Host(id)
	}
	return agentHost{ManagedHost: c.Managed.Host(id).(cluster.ManagedHost), gone: c.gone}
}

type agentHost struct {
	cluster.ManagedHost
	silentPod
	gone chan struct{}
}

// silentPod is a pod that has nothing to report.
type silentPod struct{ cluster.Pod }

func (silentPod) CallAgent(context.Context, string, any, any) error { return errKilled }
func (silentPod) WhyChildrenUnwatched() string                      { return "" }
func (silentPod) LogFiles() map[string]string                       { return nil }
func (silentPod) LinesBeforeRestart(time.Time) ([]string, bool)     { return nil, false }
func (silentPod) DiskWorked() bool                                  { return false }

func (h agentHost) Unattended() <-chan struct{} { return h.gone }
func (h agentHost) AgentErr() error             { return errKilled }

func TestLostHelperEndsTheRunAndBlamesNoNode(t *testing.T) {
	for _, helper := range []string{"client driver", "agent"} {
		t.Run(helper, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { loseHelper(t, helper) })
		})
	}
}

func loseHelper(t *testing.T, helper string) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "nodes"), 0o755); err != nil {
		t.Fatal(err)
	}
	test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
	gone := make(chan struct{})
	if helper == "agent" {
		test.Runtime = agentRuntime{test.Runtime, gone}
	}
	clients := test.Clients
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration) (
		harness.Clients, error) {
		all, err := clients(ctx, c, now)
		if helper != "agent" {
			all = killableClients{all, gone}
		}
		time.AfterFunc(20*time.Second, func() { close(gone) })
		return all, err
	}
	began := time.Now()
	out, err := harness.Run(t.Context(), test)
	took := time.Since(began)
	if err := errors.Join(<-out.TornDown, closeHistory()); err != nil {
		t.Fatal(err)
	}
	lost, ok := errors.AsType[*harness.HelperError](err)
	if !ok || lost.Helper != helper || !errors.Is(err, errKilled) {
		t.Errorf("got %v, want the loss of the %s", err, helper)
	}
	if out.Interrupted || took > 25*time.Second {
		t.Errorf("interrupted %v, ended after %v", out.Interrupted, took)
	}
	h, err := history.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	v := check.Judge(t.Context(), &check.Input{
		History: h, Promises: check.PromisesOf(h), Dir: os.DirFS(dir),
	}, append(workloads.Register{}.Checkers(), check.Stock()...))
	if v.Validity != check.Unknown {
		t.Errorf("the run is %s: %s", v.Validity, v.Reason)
	}
	own := 0
	for op := range h.Ops.All() {
		if op.IsOwnTrouble() {
			own++
		}
	}
	if own > test.Concurrency {
		t.Errorf("%d operations failed because the clients were gone", own)
	}
}

func TestCrashedNodeIsReportedWithItsLastLogLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := runAndCheck(t, t.Context(), fake.Behaviour{Crash: 100}, 1)
		for _, r := range w.verdict.Results {
			for _, f := range r.Findings {
				if f.Class == "node died" && strings.Contains(f.Text, "  panic: ") {
					return
				}
			}
		}
		t.Errorf("no finding shows the panic: %+v", w.verdict)
	})
}

// interrupter interrupts a run when it records the crash of a node.
type interrupter struct {
	interrupt func()
	hasLines  bool
}

func (r *interrupter) Append(op history.Op) error {
	if op.F == "exit" && strings.Contains(string(op.Value), `"asked":false`) {
		r.interrupt()
	}
	r.hasLines = r.hasLines || op.F == history.LastWords
	return nil
}

func (*interrupter) Flush() error { return nil }

func TestAnInterruptedRunKeepsTheLastLogLinesOfACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		rec := &interrupter{interrupt: cancel}
		test, _ := newTest(t, t.TempDir(), fake.Behaviour{Crash: 100}, 1)
		test.Nemesis, test.Spec.LogDir = nil, t.TempDir()
		test.Begin = func([]sut.Node) (harness.Recorder, error) { return rec, nil }
		outcome, err := harness.Run(ctx, test)
		err = errors.Join(err, <-outcome.TornDown)
		if err != nil || !outcome.Interrupted || !rec.hasLines {
			t.Errorf("error %v, interrupted %v, last lines %v", err, outcome.Interrupted, rec.hasLines)
		}
	})
}

// starvedClients cannot open files any more once starved is closed.
type starvedClients struct {
	harness.Clients
	starved chan struct{}
}

func (c starvedClients) Do(ctx context.Context, op history.Op) clientdriver.Done {
	select {
	case <-c.starved:
		op.Type, op.Error = history.Fail, history.OwnTrouble("socket: too many open files")
		return clientdriver.Done{Op: op}
	default:
		return c.Clients.Do(ctx, op)
	}
}

func TestRunEndsWhenOnlyOwnErrorsRemain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test, closeHistory := newTest(t, t.TempDir(), fake.Behaviour{}, 1)
		clients := test.Clients
		test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration) (
			harness.Clients, error) {
			all, err := clients(ctx, c, now)
			starved := make(chan struct{})
			time.AfterFunc(20*time.Second, func() { close(starved) })
			return starvedClients{all, starved}, err
		}
		began := time.Now()
		out, err := harness.Run(t.Context(), test)
		if err := errors.Join(<-out.TornDown, closeHistory()); err != nil {
			t.Fatal(err)
		}
		own, ok := errors.AsType[*harness.OwnError](err)
		if !ok || !strings.Contains(own.Text, "too many open files") {
			t.Errorf("got %v, want too many open files", err)
		}
		if took := time.Since(began); took > 35*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// recorded runs a test and returns the history that it writes to dir.
func recorded(
	t *testing.T, dir string, test *harness.Test, closeHistory func() error,
) *history.History {
	t.Helper()
	out, err := harness.Run(t.Context(), test)
	if err := errors.Join(err, <-out.TornDown, closeHistory()); err != nil {
		t.Fatal(err)
	}
	h, err := history.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	return h
}
