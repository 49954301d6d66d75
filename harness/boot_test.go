package harness_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// restartingStore is a store whose nodes may exit during the boot. The first process of n1 prints
// lastLine.
type restartingStore struct {
	*fake.Store
	t        *testing.T
	spec     cluster.Spec
	lastLine string
}

func (*restartingStore) Deployment() *deploy.Cluster {
	return &deploy.Cluster{Nodes: slices.Repeat([]deploy.Service{{Restarts: true}}, 5)}
}

func (s *restartingStore) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	s.spec = spec
	defer s.log(s.lastLine)
	return s.Store.Up(ctx, spec)
}

// log lets n1 print a line.
func (s *restartingStore) log(line string) {
	s.spec.Lines("n1", []byte(line))
	path := filepath.Join(s.spec.LogDir, "n1.log")
	old, err := os.ReadFile(path)
	if err := errors.Join(err, os.WriteFile(path, append(old, line+"\n"...), 0o644)); err != nil {
		s.t.Error(err)
	}
}

func TestANodeMayExitInAnyWayBeforeItsRestartAtBoot(t *testing.T) {
	const (
		rust      = "thread 'main' panicked at join.rs:1:1:"
		assertion = `{"antithesis_assert":{"assert_type":"always","hit":true,"condition":false}}`
	)
	for _, c := range []struct {
		before, after string // what n1 prints before and after its restart
		want          check.Validity
	}{
		{"fatal error: no peer", "", check.Valid},
		{rust, "", check.Valid},
		{assertion, "", check.Valid},
		{"==1==ERROR: AddressSanitizer: ABRT on unknown address", "", check.Valid},
		{"WARNING: DATA RACE", "", check.Invalid},
		{"panic: no peer", "panic: no peer", check.Invalid},
		{rust, rust, check.Invalid},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			test, closeHistory := newTest(t, dir, fake.Behaviour{DieAtBoot: true}, 1)
			s := &restartingStore{Store: test.Runtime.(*fake.Store), t: t, lastLine: c.before}
			test.Runtime, test.Spec.System, test.Nemesis, test.TimeLimit = s, s, nil, time.Second
			begin := test.Begin
			test.Begin = func(nodes []sut.Node) (harness.Recorder, error) {
				s.log(c.after)
				return begin(nodes)
			}
			made := os.Mkdir(test.Spec.LogDir, 0o755)
			out, ran := harness.Run(t.Context(), test)
			closed := errors.Join(<-out.TornDown, closeHistory())
			h, read := history.ReadFile(filepath.Join(dir, "history.jsonl"))
			if err := errors.Join(made, ran, closed, read); err != nil {
				t.Fatal(err)
			}
			in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: os.DirFS(dir)}
			if res := (check.NodeHealth{}).Check(t.Context(), in); res.Validity != c.want {
				t.Errorf("%q, then %q: got %v (%s), want %v", c.before, c.after, res.Validity, res.Reason,
					c.want)
			}
		})
	}
}

func TestBootErrorNamesProcess1(t *testing.T) {
	for tail, want := range map[string]bool{
		"sh: 1: cannot create /proc/1/fd/1: Permission denied": true,
		"s6-overlay-suexec: fatal: can only run as pid 1":      true,
		"started as pid 12": false,
	} {
		hint := (&harness.BootError{Tail: tail}).Hint()
		if strings.Contains(hint, "process 1") != want {
			t.Errorf("%q has the hint %q", tail, hint)
		}
	}
}
