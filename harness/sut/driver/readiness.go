package driver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// answerError is a response that means fail or unknown.
type answerError struct {
	status int
	body   string
	// wrongRequest says that the request seems wrong for the store, rather than the node unable to
	// serve.
	wrongRequest bool
	key          string // of the request in the file
}

func (e answerError) Error() string { return fmt.Sprintf("status %d: %.200q", e.status, e.body) }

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
	if s.reported[n.ID] {
		return err
	}
	return s.spec.explainAtBoot(err)
}

// explainAtBoot adds what to check to the error of a node that has never been ready, and marks the
// error if it suggests a mistake in the file.
func (s *spec) explainAtBoot(err error) error {
	if _, ok := errors.AsType[sqlclient.HandshakeError](err); ok && !sut.IsOwn(err) {
		// This is not marked, since a server may open its port long before it responds.
		return fmt.Errorf("%w; the port is open, but the login got no proper response: check that "+
			"the server speaks the protocol %q on this port", err, s.sql().From.Key)
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
		return fmt.Errorf(`%w; check the hosts under "attach" in the system file`, sut.Own(err))
	}
	keys := sqlclient.KeysOf(err)
	switch a, _ := errors.AsType[answerError](err); {
	case sut.IsOwn(err):
	case a.wrongRequest:
		keys, err = strconv.Quote(a.key), sut.Own(err)
	case sqlclient.SuggestsMistake(err):
		err = sut.Own(err)
	default:
		return err
	}
	if keys == "" {
		return err
	}
	return fmt.Errorf("%w; check %s in the system file", err, keys) // see harness.OwnError.Hint
}
