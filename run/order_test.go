package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func jsonOf(t *testing.T, value any) []byte {
	t.Helper()
	data, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestASavedOrderHasTheSameSpec(t *testing.T) {
	// describe returns the fields of a Spec, with names in place of code.
	describe := func(s Spec) []any {
		var faults []string
		for _, f := range s.Faults {
			faults = append(faults, nemesis.Spec(f))
		}
		return []any{s.Config, s.Workload.Name(), s.System.Name(), s.Promises, faults, s.groupFaults,
			string(jsonOf(t, s.Schedule)), s.FaultPolicy, s.slowElections, s.ref}
	}
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 0))
		cfg := config.Default()
		cfg.Seed, cfg.Runtime, cfg.Paced = seed, "docker", rng.IntN(2) == 0
		cfg.TimeLimit = time.Duration(20+rng.IntN(300)) * time.Second
		cfg.Faults = [][]string{{"all"}, {"default"}, {"none"}, {"kill:target=leader", "partition"},
			{ExternalFaults}}[rng.IntN(5)]
		cfg.UpgradeTo = []string{"", "store:next"}[rng.IntN(2)]
		spec, err := Resolve(catalog.Catalog{}, cfg)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		spec.OptionalFaults, spec.slowElections = []string{"kill"}, false
		if _, err := spec.GeneratePlan(nil); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		spec.slowElections = rng.IntN(2) == 0
		got, err := Env{}.ReadOrder(jsonOf(t, Order{Spec: spec}))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if d := cmp.Diff(describe(spec), describe(got.Spec)); d != "" {
			t.Fatalf("seed %d (-saved +read)\n%s", seed, d)
		}
	}
}

func TestASavedOrderHasNoSecret(t *testing.T) {
	const token = "s3cret-of-an-order"
	t.Setenv("STORE_TOKEN", token)
	cfg := config.Default()
	cfg.System, cfg.Workload = filepath.Join(t.TempDir(), "store.yaml"), "register"
	cfg.SystemOptions, cfg.Faults = map[string]string{"token": "env:STORE_TOKEN"}, []string{"none"}
	cfg.SystemSpec = `{name: store, options: {token: ""}, port: 9000,
  headers: {Authorization: "{{.Options.token}}"},
  get: {path: /, answers: [{is: ok}]}, put: {method: PUT, path: /, answers: [{is: ok}]}}`
	spec, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	saved := jsonOf(t, Order{Spec: spec})
	got, err := Env{}.ReadOrder(saved)
	if err != nil || strings.Contains(string(saved), token) || got.ref.Options["token"] != token {
		t.Errorf("got the options %v and the error %v from %s", got.ref.Options, err, saved)
	}
}

// issuesIn are known issues of which only the file is used.
type issuesIn struct {
	KnownIssues
	file string
}

func (i issuesIn) File() string { return i.file }

func TestAnOrderIsReadOnlyWithItsKnownIssues(t *testing.T) {
	known := issuesIn{file: "known.yaml"}
	saved := jsonOf(t, Order{Spec: fakeSpec(t, func(*config.Config) {}), Known: known})
	if got, err := (Env{Known: known}).ReadOrder(saved); err != nil || got.Known != known {
		t.Errorf("got %v, %v, want the issues", got.Known, err)
	}
	if _, err := (Env{}).ReadOrder(saved); err == nil {
		t.Error("the order was read without its issues")
	}
}

func TestASavedErrorKeepsWhatCommandsAsk(t *testing.T) {
	describe := func(err error) []any {
		code, _ := exit.CodeOf(err)
		return []any{fmt.Sprint(err), exit.HintOf(err), code, errors.Is(err, syscall.ENOSPC),
			errors.Is(err, context.Canceled), errors.Is(err, harness.ErrNodesExited)}
	}
	for _, err := range []error{
		nil, errors.New("no space left on device"), exit.Usagef("rename them", "wrong IDs"),
		errors.Join(context.Canceled, &os.PathError{Op: "write", Path: "f", Err: syscall.ENOSPC}),
		fmt.Errorf("%w: %w", harness.ErrNodesExited, &harness.BootError{Text: "n1 stopped"}),
	} {
		var got Ending
		if err := json.Unmarshal(jsonOf(t, Ending{Err: saveError(err)}), &got); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(describe(err), describe(got.Err.restore())); d != "" {
			t.Errorf("(-saved +restored)\n%s", d)
		}
	}
}

// issuingStore issues a token whenever it is asked for a status.
type issuingStore struct {
	sut.System
	token string
}

func (s issuingStore) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	secret.Announce(ctx, s.token)
	return s.System.Status(ctx, n)
}

// TestARecordingWithoutAnEndIsNotValid drops the last event, as if the recording process had been
// killed. The secrets that it has learned must still leave the nodes' logs.
func TestARecordingWithoutAnEndIsNotValid(t *testing.T) {
	const token = "Zq81xPw7nK"
	spec := fakeSpec(t, func(*config.Config) {})
	spec.System = issuingStore{spec.System, token}
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex // guards watched
		var watched []Event
		p, err := Prepare(t.Context(), Request{Spec: spec, Watch: func(e Event) {
			mu.Lock()
			defer mu.Unlock()
			watched = append(watched, e)
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		Record(t.Context(), p.Order, nil, func(e Event) {
			if e.Ending == nil {
				p.Receive(e)
			}
		})
		log := filepath.Join(p.Order.Dir, store.NodesDir, "n1.log")
		if err := os.WriteFile(log, []byte("issued "+token+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		if res := Judge(t.Context(), p); res.Outcome() != failure.Failed || res.Report == nil {
			t.Errorf("got %v and the error %v, want a report and a failure", res.Outcome(), res.Failure)
		}
		if text, err := os.ReadFile(log); err != nil || strings.Contains(string(text), token) {
			t.Errorf("the log has %q, %v", text, err)
		}
		if slices.ContainsFunc(watched, func(e Event) bool { return e.Secret != "" }) {
			t.Error("the secret has reached the watch")
		}
	})
}
