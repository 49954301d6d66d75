package compare

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

const (
	onlyOwnRequests = `
name: mock
binary: node
node: {data: /data}
port: 8080
election_timeout: 500ms
status: {path: /status, answers: [{status: [200], is: ok}], role: "{{.JSON.role}}"}
api:
  writes: {add: {method: POST, path: /notes}}
  reads: {notes: {path: /notes}}
`
	withKeys = onlyOwnRequests + `
get: {path: "/kv/{{.Key}}", answers: [{status: [200], is: ok}, {status: [404], is: absent}]}
put: {method: PUT, path: "/kv/{{.Key}}", body: "{{.Value}}", answers: [{status: [200], is: ok}]}
`
)

// ownRequestsOnOld compares two builds with a system file, and returns the runs of OLD that were
// made for the store's own requests. flag is set by the user.
func ownRequestsOnOld(t *testing.T, system, flag string, search bool) (all []run.Request) {
	t.Helper()
	s := simulationOf(nil)
	s.opts.Search, s.opts.Budget, s.opts.Jobs = search, 20*time.Minute, 1
	s.opts.FlagChanged = func(name string) bool { return name == flag }
	s.builds = func(side int, q run.Request) runtest.Run {
		if side == oldSide && q.Config.Workload == api.Workload {
			all = append(all, q)
		}
		return runtest.Run{}
	}
	cfg := config.Default()
	if search {
		cfg = explore.Defaults(cfg)
	}
	cfg.Store, cfg.Nodes, cfg.Paced = t.TempDir(), 3, true
	cfg.System = filepath.Join(cfg.Store, "s.yaml")
	if err := os.WriteFile(cfg.System, []byte(system), 0o600); err != nil {
		t.Fatal(err)
	}
	sides := [2]build{{cfg: cfg}, {cfg: cfg}}
	sides[oldSide].cfg.Image, sides[newSide].cfg.Image = "old", "new"
	synctest.Test(t, func(t *testing.T) {
		if err := runPairs(t, newGate(s.env(), sides, s.opts)); err != nil {
			t.Fatal(err)
		}
	})
	return all
}

// runPairs makes the pairs of a comparison. Unlike [gate.prepare], it does not probe the machine.
func runPairs(t *testing.T, g *gate) error {
	t.Helper()
	cfg := g.sides[newSide].cfg
	if !g.opts.Search {
		spec, err := run.Resolve(g.env.Catalog, cfg)
		if err != nil {
			return err
		}
		g.planWorkloads([2]run.Spec{spec, spec})
		return g.runPlain(t.Context())
	}
	spec, err := g.resolve(g.sides[newSide])
	if err != nil {
		return err
	}
	g.search.Space, err = explore.SpaceOf(g.env.Catalog, cfg, g.isSetByUser)
	g.planWorkloads([2]run.Spec{spec, spec})
	return errors.Join(err, g.compareSpeed(t.Context()))
}

func TestEveryComparisonSendsTheOwnRequests(t *testing.T) {
	for _, c := range []struct {
		why, system, flag string
		search            bool
		pairs             int
		oneClient         bool // as reference runs need
	}{
		{"beside keys", withKeys, "", false, 10, true},
		{"without keys", onlyOwnRequests, "", false, 10, true},
		{"with the user's clients", withKeys, "concurrency", false, 10, false},
		{"beside a search", withKeys, "", true, 5, true},
		{"beside a search with the user's clients", withKeys, "concurrency", true, 5, false},
	} {
		runs := ownRequestsOnOld(t, c.system, c.flag, c.search)
		if len(runs) != c.pairs {
			t.Errorf("%s: got %d pairs, want %d", c.why, len(runs), c.pairs)
		}
		for _, q := range runs {
			cfg := q.Config
			if slices.Contains(cfg.Faults, "none") || cfg.Load.Writes != config.AllWrites ||
				(cfg.Concurrency == "1") != c.oneClient {
				t.Errorf("%s: got the faults %q, the load %+v and the concurrency %s", c.why, cfg.Faults,
					cfg.Load, cfg.Concurrency)
			}
		}
	}
}
