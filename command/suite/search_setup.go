package suite

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// searchSetup identifies the search of a space, which has only the faults that this machine
// supports. The version of raftcheck stands for the mix of runs and for the checkers.
func (s *suite) searchSetup(space explore.Space) ledger.SearchSetup {
	base := space.Base
	cfg := settings.Take(base, config.Config{}, settings.Build, settings.Machine)
	cfg.Seed, cfg.SeedDrawn = 0, false
	parts := []any{version.String(), cfg, space.System.Name(), base.SystemSpec, base.Runtime,
		space.Workloads, s.opts.SearchJobs}
	for _, name := range append(explore.RandomizedSettings(), "faults", "boot-limit") {
		parts = append(parts, space.Fixed(name))
	}
	for _, f := range space.Faults {
		parts = append(parts, nemesis.Spec(f))
	}
	text, _ := json.Marshal(parts) // every run saves these settings as JSON
	return ledger.SearchSetup{Digest: fmt.Sprintf("%.8x", sha256.Sum256(text)),
		Budget: s.opts.Budget / time.Duration(len(s.searches))}
}

// announceSetup records the setup in the placeholder row before the search begins, so that
// [night.Results.RunsWanted] can leave a part of a proof to the search.
func (x *search) announceSetup(ctx context.Context) {
	space, env := x.Space, x.night.env
	env.Stderr = io.Discard // the search prints the same notes, and reports the same error
	if x.placeholder.Search && space.DropUnsupported(ctx, env) == nil {
		x.night.rowOf(x.placeholder.Name).SearchSetup = x.night.searchSetup(space)
	}
}
