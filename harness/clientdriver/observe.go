package clientdriver

import (
	"context"
	"errors"
	"sync"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
)

// observedExchange is an [exchange.Exchange] on its way from the driver to the harness.
type observedExchange struct {
	exchange.Exchange
	// Err replaces the field of the same name, which JSON cannot hold.
	Err string `json:",omitempty"`
}

// maxObservedText is the number of bytes of a request or a response that are passed on.
const maxObservedText = 64 << 10

// respondWithExchanges calls respond, and adds to its reply the exchanges with the store (requests
// and their responses) that took place during the call.
func respondWithExchanges(ctx context.Context, respond func(context.Context) reply) reply {
	var mu sync.Mutex // guards seen
	var exchanges []observedExchange
	rep := respond(exchange.WithObserver(ctx, func(e exchange.Exchange) {
		e.Request = e.Request[:min(len(e.Request), maxObservedText)]
		e.Answer = e.Answer[:min(len(e.Answer), maxObservedText)]
		o := observedExchange{Exchange: e}
		if e.Err != nil {
			o.Err = e.Err.Error()
		}
		mu.Lock()
		defer mu.Unlock()
		exchanges = append(exchanges, o)
	}))
	mu.Lock()
	defer mu.Unlock()
	rep.Exchanges = exchanges
	return rep
}

// forwardExchanges calls observe with the exchanges in a reply.
func (r *reply) forwardExchanges(observe func(exchange.Exchange)) {
	for i, o := range r.Exchanges {
		rest := r.Exchanges[i+1:]
		o.Call = r.ID
		o.More = len(rest) > 0 && rest[0].Operation == o.Operation && rest[0].Node == o.Node
		if o.Err != "" {
			o.Exchange.Err = errors.New(o.Err)
		}
		observe(o.Exchange)
	}
}
