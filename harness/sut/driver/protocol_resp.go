package driver

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// respProtocol is the [protocol] of Redis.
type respProtocol struct{}

func (respProtocol) key() string               { return "resp" }
func (respProtocol) selectedBy(r *opSpec) bool { return len(r.RESP) > 0 }
func (respProtocol) isBadRequest(int) bool     { return false }

func (respProtocol) validate(s *spec, errs *validationErrors, r *opSpec) {
	errs.addIf(r.Body.Template != nil || r.Headers != nil, r.From,
		"RESP has no body and no headers; put the arguments into resp")
	s.validateTemplates(errs, requestData{}, r.RESP...)
	validateStatusRange(errs, r, transport.RESPNestedError, 0,
		"0 for a reply, -1 for an error, or -2 for an array with an error")
}

func (respProtocol) newSender(_ *System, _ node, endpoint transport.Endpoint) sender {
	return respSender{transport.NewRESP(endpoint)}
}

// respSender is a [statefulSender], because of commands such as WATCH and MULTI.
type respSender struct{ *transport.RESP }

func (c respSender) send(
	ctx context.Context, r outgoingRequest,
) (transport.Response, string, error) {
	args := make([]string, len(r.RESP))
	for i, t := range r.RESP { // unlike in a command line, an empty argument stays
		var err error
		if args[i], err = t.render(r.data); err != nil {
			return transport.Response{}, "", renderError(err)
		}
	}
	resp, err := c.Do(ctx, args)
	return resp, quoteArgs(args), err
}

// quoteArgs returns a RESP command as it would be typed.
func quoteArgs(args []string) string {
	words := slices.Clone(args)
	for i, arg := range args {
		if quoted := strconv.Quote(arg); arg == "" || strings.ContainsAny(quoted, ` \`) {
			words[i] = quoted
		}
	}
	return strings.Join(words, " ")
}
