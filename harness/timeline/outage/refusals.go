package outage

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

// RefusalHint is the advice for errors that have a [GenericStatus].
const RefusalHint = `If such an error is an ordinary refusal, add a rule with "is: refused" to ` +
	`the section "api"`

// GenericStatus returns the status of a response to one of the store's own requests, if it is one
// that frameworks send for any error of a handler: 500, UNKNOWN or INTERNAL in gRPC, or an internal
// error of JSON-RPC or GraphQL. It returns "" for any other completion.
func GenericStatus(done *history.Op) string {
	status, _, _ := strings.Cut(done.Error, ":")
	isGeneric := slices.Contains([]string{"status 500", "status 2", "status 13"}, status) ||
		status == "status 200" && !api.IsAboutCluster(done.Error)
	if done.Key != api.Key || !isGeneric {
		return ""
	}
	return status
}

// LooksLikeRefusal reports whether the arguments of a request may have caused its error, as when a
// store responds to an unknown ID with status 500. Such a request must have got the same status
// before the first fault.
func (r *Run) LooksLikeRefusal(req servicelevel.Request) bool {
	return r.usualRefusals()[r.refusalKind(req)]
}

// DoubtOf returns the result of [api.DoubtOf] for one of the store's own requests, and else "".
func (r *Run) DoubtOf(req servicelevel.Request) api.Reason {
	if req.Key != api.Key || req.Succeeded {
		return ""
	}
	return api.DoubtOf(r.Completion(req).Error)
}

// doubtfulErrors returns an exemption that withholds the verdict if only errors with the given
// doubt show the outage.
func doubtfulErrors(doubt api.Reason) func(*candidate) Exemption {
	return func(c *candidate) Exemption {
		c.ignore(func(r servicelevel.Request) bool { return c.DoubtOf(r) == doubt })
		return Exemption{Reason: string(doubt)}
	}
}

func (r *Run) refusalsBeforeFaults() map[string]bool {
	kinds := map[string]bool{}
	for _, req := range r.BeforeFaults() {
		kinds[r.refusalKind(req)] = true
	}
	delete(kinds, "")
	return kinds
}

// refusalKind returns the name and the [GenericStatus] of a request that has arguments, or "".
func (r *Run) refusalKind(req servicelevel.Request) string {
	done := r.Completion(req)
	own, _ := api.ResultOf(done)
	delete(own.Args, api.UniquePool)
	if len(own.Args) == 0 || GenericStatus(done) == "" {
		return ""
	}
	return own.Name + " " + GenericStatus(done)
}
