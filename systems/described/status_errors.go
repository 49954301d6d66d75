package described

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// responseError is the error for a response that the file's rules classify as fail or unknown.
type responseError struct {
	status int
	body   string
	// badRequest is set if the status suggests a wrong request in the file, and not an unavailable
	// node.
	badRequest bool
	key        string // the key of the request in the file, such as "get"
}

func (e responseError) Error() string { return fmt.Sprintf("status %d: %.200q", e.status, e.body) }

// withLastRequest returns a context that stores the text of each request in *last. Requests under
// this context must not overlap.
func withLastRequest(ctx context.Context, last *string) context.Context {
	outer := exchange.Observer(ctx)
	return exchange.WithObserver(ctx, func(e exchange.Exchange) {
		*last = e.Request
		if outer != nil {
			outer(e)
		}
	})
}

// statusError wraps an error of [System.Status] with the request that failed. If the node has never
// been ready, the system file may be at fault, so the error also says what to check.
func (m *monitor) statusError(n sut.Node, kind sysfile.KindSpec, request string, err error) error {
	if refusal, ok := errors.AsType[sqlclient.RefusalError](err); ok {
		return m.scope.abortUnsafeRun(refusal)
	}
	what := "status"
	if !m.spec.HasStatus(kind) {
		what = "readiness probe"
	}
	if request != "" && !m.spec.Client.Processes {
		err = fmt.Errorf("%.100s: %w", request, err)
	}
	err = fmt.Errorf("%s of %s: %w", what, n.ID, err)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.everReady[n.ID] {
		return err
	}
	return explainBootError(m.spec, err)
}

// explainBootError adds advice to the error of a node that has never been ready. If the error
// suggests that the system file is wrong, it is marked with [sut.Own], so that the node is not
// blamed.
func explainBootError(s *sysfile.Spec, err error) error {
	if _, ok := errors.AsType[sqlclient.HandshakeError](err); ok && !sut.IsOwn(err) {
		// Do not blame the file, since a server may open its port long before it responds.
		return fmt.Errorf("%w; the port is open, but the login got no proper response: check that "+
			"the server speaks the protocol %q on this port", err, s.SQL().From.Key)
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
		return fmt.Errorf(`%w; check the hosts under "attach" in the system file`, sut.Own(err))
	}
	keys := sqlclient.KeysToCheck(err)
	switch respErr, _ := errors.AsType[responseError](err); {
	case sut.IsOwn(err):
	case respErr.badRequest:
		keys, err = strconv.Quote(respErr.key), sut.Own(err)
	case sqlclient.IsConfigError(err):
		err = sut.Own(err)
	default:
		return err
	}
	if keys == "" {
		return err
	}
	return fmt.Errorf("%w; check %s in the system file", err, keys) // see harness.OwnError.Hint
}
