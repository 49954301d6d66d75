package run

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run/plant"
)

// finalReadSettings returns the settings of each workload whose final reads can prove a loss.
func finalReadSettings(t *testing.T, seed uint64) map[string]config.Config {
	all := map[string]config.Config{}
	for _, c := range [][2]string{{"register"}, {"set"}, {"queue"}, {"mixed"},
		{"append", "snapshot-isolation"}} {
		cfg := config.Default()
		cfg.Runtime, cfg.Store, cfg.Faults = "fake", t.TempDir(), []string{"none"}
		cfg.Workload, cfg.Consistency, cfg.Seed = c[0], c[1], seed
		cfg.Nodes, cfg.Rate, cfg.TimeLimit = 1+2*int(seed%2), 60, 10*time.Second
		all[fmt.Sprintf("%s, seed %d", c[0], seed)] = cfg
	}
	return all
}

func runInVirtualTime(t *testing.T, cfg config.Config) (res Result) {
	t.Helper()
	q, err := Env{}.Request(Plan{Config: cfg})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) { res = Do(t.Context(), q) })
	if res.Failure != nil {
		t.Fatal(res.Failure)
	}
	return res
}

func historyOf(t *testing.T, res Result) *history.History {
	t.Helper()
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// isOverwritten reports whether the register of a finding was written after the finding, so that
// no final read can show the write that was missed.
func isOverwritten(h *history.History, f check.Finding) bool {
	for op := range h.Ops.All() {
		isWrite := op.F == "write" || op.F == "cas" || op.F == "delete"
		if isWrite && op.Key == f.Key && op.Type == history.Ok && op.Time > f.Time {
			return true
		}
	}
	return false
}

func TestOnlyAWriteThatStaysMissingIsALostUpdate(t *testing.T) {
	for seed := range uint64(3) {
		for name, cfg := range finalReadSettings(t, seed+1) {
			stale, losing := cfg, cfg
			stale.Fake, losing.Control = "flaky-reads", plant.LostWrite
			res := runInVirtualTime(t, stale)
			got, h := new(res.Evidence()).Failures(), historyOf(t, res)
			mayBeValid := cfg.Consistency != "" // only its final reads must be fresh
			if !mayBeValid && !slices.Contains(got, cause.ParseID("stale read")) {
				t.Errorf("%s: a store with stale reads has %q", name, got)
			}
			for _, row := range res.Report.Properties {
				for _, f := range row.Findings {
					if strings.HasPrefix(f.Class, "lost") && !isOverwritten(h, f) {
						t.Errorf("%s: a store that loses nothing has: %s", name, f.Summary())
					}
				}
			}
			got = new(runInVirtualTime(t, losing).Evidence()).Failures()
			if !slices.Contains(got, cause.ParseID("lost update")) {
				t.Errorf("%s: a store that loses writes has %q, want a lost update", name, got)
			}
		}
	}
}

func TestACorrectStoreGetsEachFinalReadOnce(t *testing.T) {
	for name, cfg := range finalReadSettings(t, 1) {
		h := historyOf(t, runInVirtualTime(t, cfg))
		isFinal, reads := false, map[[3]string]int{}
		for op := range h.Ops.All() {
			isFinal = isFinal || op.F == "phase" && string(op.Value) == `"final"`
			if isFinal && op.Process.IsClient() && op.Type == history.Invoke {
				reads[[3]string{op.F, op.Key, op.Node}]++
			}
		}
		if len(reads) == 0 {
			t.Errorf("%s: there is no final read", name)
		}
		for read, n := range reads {
			if n > 1 {
				t.Errorf("%s: the final read %q was sent %d times", name, read, n)
			}
		}
	}
}
