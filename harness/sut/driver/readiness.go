package driver

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/exchange"
)

// answerError is a response that means fail or unknown.
type answerError struct {
	status int
	body   string
	// wrongRequest says that the request seems wrong for the store, rather than the node unable to
	// serve.
	wrongRequest bool
}

func (e answerError) Error() string { return fmt.Sprintf("status %d: %.200q", e.status, e.body) }

// grpcUnimplemented is the gRPC code for a method that the server does not have.
const grpcUnimplemented = 12

// suggestsWrongRequest reports whether the status of a response to r suggests a mistake in the
// system file.
func suggestsWrongRequest(r *opSpec, status int) bool {
	if r.GRPC != "" {
		return status == grpcUnimplemented
	}
	return status/100 == 3 || status/100 == 2 || slices.Contains([]int{http.StatusBadRequest,
		http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed,
		http.StatusUnsupportedMediaType}, status)
}

// withLastRequest returns a context whose latest request is stored in last. Requests under this
// context must not overlap.
func withLastRequest(ctx context.Context, last *string) context.Context {
	outer := exchange.Observer(ctx)
	return exchange.WithObserver(ctx, func(e exchange.Exchange) {
		if *last = e.Request; outer != nil {
			outer(e)
		}
	})
}

// statusError returns the error of [System.Status], with the request that failed. A response that
// does not fit the file is not the node's fault, unless the node has been ready before.
func (s *System) statusError(n sut.Node, kind kindSpec, request string, err error) error {
	what := "status"
	if !s.spec.hasStatus(kind) {
		what = "readiness probe"
	}
	if request != "" && s.spec.Program == nil {
		err = fmt.Errorf("%.100s: %w", request, err)
	}
	err = fmt.Errorf("%s of %s: %w", what, n.ID, err)
	s.mu.Lock()
	defer s.mu.Unlock()
	if a, ok := errors.AsType[answerError](err); ok && a.wrongRequest && !s.reported[n.ID] {
		return sut.Own(err)
	}
	return err
}
