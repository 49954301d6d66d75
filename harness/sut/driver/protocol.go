package driver

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// protocol is a wire protocol for the requests of a system file. To add a protocol, implement this
// interface, list the type in [protocols], and add its key to [opSpec].
type protocol interface {
	// key returns the key with which a request selects the protocol.
	key() string
	// selectedBy reports whether r has that key.
	selectedBy(r *opSpec) bool
	// validate checks a request that selects the protocol.
	validate(s *spec, errs *validationErrors, r *opSpec)
	// newSender returns a sender for an endpoint of n. Its first request connects.
	newSender(s *System, n node, endpoint transport.Endpoint) sender
	// isBadRequest reports whether a status that no rule matches suggests that the request in the
	// system file is wrong.
	isBadRequest(status int) bool
}

func protocols() []protocol {
	return []protocol{httpProtocol{}, grpcProtocol{}, respProtocol{}, sqlProtocol{}}
}

// sender sends requests to one endpoint, one at a time, and never sends a request twice.
type sender interface {
	// send fills in a request and sends it. It also returns the request as text. The error is
	// definite only if the request was not sent; see also [renderError].
	send(ctx context.Context, r outgoingRequest) (_ transport.Response, request string, _ error)
	// Close closes the connection. The next request connects again.
	Close()
}

// statefulSender is a sender whose requests can leave state on the connection, such as an open
// transaction. It is closed if an operation of several requests ends early.
type statefulSender interface {
	sender
	// Refresh closes the connection if the server has closed it. It is called between operations.
	Refresh()
}

// outgoingRequest is a request with the data for its templates.
type outgoingRequest struct {
	*opSpec
	data         requestData
	redirectPath string // the path that a redirect has named, or ""
}

// protocols returns the protocols that o selects. A valid request selects exactly one.
func (o *opSpec) protocols() []protocol {
	return slices.DeleteFunc(protocols(), func(p protocol) bool { return !p.selectedBy(o) })
}

// protocol returns the protocol of a valid request.
func (o *opSpec) protocol() protocol { return o.protocols()[0] }

// renderError returns the error of a request that was not sent because a template failed.
func renderError(err error) error {
	return sut.Failed(sut.Own(fmt.Errorf("fill in the request: %w", err)))
}

func (s *spec) validateProtocol(errs *validationErrors, r *opSpec) {
	var keys []string
	for _, p := range protocols() {
		keys = append(keys, p.key())
	}
	selected, last := r.protocols(), len(keys)-1
	errs.addIf(len(selected) == 0, r.From, `a request needs the key "%s" or %q`,
		strings.Join(keys[:last], `", "`), keys[last])
	errs.addIf(len(selected) > 1, r.From, "%s: set only one of them", strings.Join(keys, ", "))
	errs.addIf(!s.hasPort() && r.Port == 0 && s.Get == nil, r.From,
		"want \"port\" in this request or at the top level of the file")
	for _, p := range selected {
		errs.addIf(p != httpProtocol{} && (r.Method != "" || r.Type != ""), r.From,
			"\"method\" and \"type\" apply only to HTTP requests")
		p.validate(s, errs, r)
	}
}

// validateStatusRange checks that the rules of r name only statuses from lowest to highest.
func validateStatusRange(errs *validationErrors, r *opSpec, lowest, highest int, want string) {
	for _, rule := range r.Answers {
		for _, status := range rule.Status {
			errs.addIf(status < lowest || status > highest, rule.From.At("status"), "%d: want %s",
				status, want)
		}
	}
}
