package explore

import (
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/provision"
)

// Requests returns a function for [Search.Request]. The requests that the function returns share
// a cache, so that the system is built only once.
func Requests(env run.Env) run.Requester {
	buildCache := &provision.Cache{}
	return func(in run.Plan) (run.Request, error) {
		q, err := env.Request(in)
		q.InSearch, q.MustServe, q.BuildCache = true, true, buildCache
		return q, err
	}
}
