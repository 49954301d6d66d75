package explore

import (
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/provision"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Requests returns a function for [Search.Request]. The requests that the function returns share
// a cache, so that the system is built only once.
func Requests(env run.Env) func(config.Config, *nemesis.Schedule) (run.Request, error) {
	buildCache := &provision.Cache{}
	return func(cfg config.Config, plan *nemesis.Schedule) (run.Request, error) {
		q, err := env.Request(cfg, plan)
		q.InSearch, q.MustServe, q.BuildCache = true, true, buildCache
		return q, err
	}
}
