package described

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// respProtocol is the [protocol] of Redis.
type respProtocol struct{}

func (respProtocol) isBadRequest(int) bool { return false }

func (respProtocol) newSender(_ *requestBackend, _ tmpl.Node, endpoint transport.Endpoint) sender {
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
		if args[i], err = t.Render(r.data); err != nil {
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
