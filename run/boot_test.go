package run

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// doModified performs a run in virtual time, after modify has changed its spec. interrupt ends the
// run early.
func doModified(t *testing.T, modify func(s *Spec, interrupt func())) (res Result) {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Store, cfg.TimeLimit = "fake", t.TempDir(), time.Second
	cfg.Faults = []string{"none"}
	spec, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		modify(&spec, interrupt)
		res = Do(ctx, Request{Spec: spec})
	})
	return res
}

type panicking struct{ cluster.Runtime }

func (panicking) Up(context.Context, cluster.Spec) (cluster.Cluster, error) { panic("no luck") }

func TestAPanicIsAFailureOfRaftcheck(t *testing.T) {
	res := doModified(t, func(s *Spec, _ func()) { s.runtime = panicking{s.runtime} })
	if res.Failure == nil || !strings.Contains(res.Failure.Error(), "a bug in raftcheck: no luck") {
		t.Errorf("got %v, and the failure %v", res.Checked.Verdict, res.Failure)
	}
	if res.Dir != "" {
		t.Errorf("%s is kept, though no node has written anything", res.Dir)
	}
}

// interrupting is a system that is interrupted before it serves.
type interrupting struct {
	sut.System
	stop func()
}

func (i interrupting) Status(context.Context, sut.Node) (sut.Status, error) {
	i.stop()
	return sut.Status{}, errors.New("not yet")
}

func TestAnInterruptedBootKeepsItsLogs(t *testing.T) {
	res := doModified(t, func(s *Spec, stop func()) { s.System = interrupting{s.System, stop} })
	if !res.Interrupted || res.Report != nil {
		t.Fatalf("interrupted: %v; the failure is %v", res.Interrupted, res.Failure)
	}
	logs := filepath.Join(res.Dir, "nodes")
	said, err := os.ReadFile(filepath.Join(logs, "n1.log"))
	if err != nil || len(said) == 0 || !strings.Contains(exit.HintOf(res.Failure), logs) {
		t.Errorf("n1 said %q (%v); the hint is %q", said, err, exit.HintOf(res.Failure))
	}
}

// asked notes when a node is first asked for its status.
type asked struct {
	sut.System
	first func()
}

func (a asked) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	a.first()
	return a.System.Status(ctx, n)
}

// Times in the history are compared with the nodes' logs, so they must count from the same instant.
func TestStartedIsTheZeroOfTheRunClock(t *testing.T) {
	var first time.Time
	note := sync.OnceFunc(func() { first = time.Now() })
	res := doModified(t, func(s *Spec, _ func()) { s.System = asked{s.System, note} })
	raw, err := os.ReadFile(filepath.Join(res.Dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	line, _, _ := bytes.Cut(raw, []byte("\n"))
	var h history.Header
	if err := json.Unmarshal(line, &h); err != nil {
		t.Fatal(err)
	}
	if h.Started.IsZero() || h.Started.After(first) {
		t.Errorf("started: got %v, want it before %v, when the nodes began to boot", h.Started, first)
	}
}

// unaskable is a system whose client program never works.
type unaskable struct {
	sut.System
	asked func()
}

func (u unaskable) Status(_ context.Context, n sut.Node) (sut.Status, error) {
	u.asked()
	return sut.Status{}, sut.Own(errors.New("the program of " + string(n.ID) + " crashed"))
}

func TestIdleNodesThatCannotBeAskedAreGivenUpSoon(t *testing.T) {
	var mu sync.Mutex
	var first, last time.Time
	res := doModified(t, func(s *Spec, _ func()) {
		first = time.Now()
		s.System = unaskable{s.System, func() {
			mu.Lock()
			defer mu.Unlock()
			last = time.Now()
		}}
	})
	if took := last.Sub(first); took < 15*time.Second || took > 17*time.Second {
		t.Errorf("the nodes were asked for %v, want 15 s", took)
	}
	if res.Failure == nil || !strings.Contains(res.Failure.Error(), "no fault of the node") ||
		!strings.Contains(res.Failure.Error(), "the program of n5 crashed") {
		t.Errorf("got %v, want an error with the answer of each node", res.Failure)
	}
}

// crashing is a runtime whose second node panics at once.
type crashing struct{ cluster.Runtime }

func (crashing) Up(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	return nil, errors.Join(errors.New("n2 ended"), os.MkdirAll(spec.LogDir, 0o755),
		os.WriteFile(filepath.Join(spec.LogDir, "n2.log"), []byte("panic: no peers\n"), 0o644))
}

func TestAPanicAtBootIsTheStoresCrash(t *testing.T) {
	res := doModified(t, func(s *Spec, _ func()) { s.runtime = crashing{s.runtime} })
	const want = `the store crashed while it started: n2 printed "panic: no peers"`
	if res.Failure == nil || !strings.Contains(res.Failure.Error(), want) {
		t.Errorf("got %v, want %s", res.Failure, want)
	}
}

// A store that calls its vendor at each start must not lose the finding for a boot that fails.
func TestAClosedNetworkExplainsOnlyABuildThatNeverStarted(t *testing.T) {
	machine := provision.NewMachine(func(string) {})
	boot := func(behaviours string) (res Result) {
		cfg := config.Default()
		cfg.Runtime, cfg.Store, cfg.TimeLimit = "fake", t.TempDir(), time.Second
		cfg.Faults, cfg.Fake = []string{"none"}, behaviours
		spec, err := Resolve(catalog.Catalog{}, cfg)
		if err != nil {
			t.Fatal(err)
		}
		synctest.Test(t, func(t *testing.T) {
			res = Do(t.Context(), Request{Spec: spec, Machine: machine, Options: Options{MustServe: true}})
		})
		return res
	}
	res := boot("calls-out,dies-at-boot")
	if res.Report != nil || !strings.Contains(exit.HintOf(res.Failure), "network: open") {
		t.Errorf("before any start: got the error %v, want the key, and no verdict", res.Failure)
	}
	boot("calls-out")
	if res := boot("calls-out,dies-at-boot"); res.Outcome() != failure.Invalid {
		t.Errorf("after a start: got %v and the error %v, want a finding", res.Outcome(), res.Failure)
	}
}
