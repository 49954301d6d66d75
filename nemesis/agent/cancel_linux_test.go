package agent

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

// A request may wait for the processes so long that the harness gives up, and heals the fault.
// Injecting the fault after that would cause an outage that nothing explains.
func TestACancelledRequestInjectsNothing(t *testing.T) {
	// The processes are those of the machine, so the signals are invalid or harmless: a request that
	// is not cancelled gets another response.
	for _, request := range []wire.Request{
		{ID: 1, Op: wire.OpSignal, Args: json.RawMessage(`{"signal":"none"}`)},
		{ID: 1, Op: action.OpSignal, Args: json.RawMessage(`"NONE"`)},
	} {
		var p processes
		p.Mu.Lock()
		unlock := op.Family{Ops: map[string]op.Handler{
			"unlock": func(context.Context, json.RawMessage) (any, error) {
				p.Mu.Unlock()
				return nil, nil
			}}}
		var in, out strings.Builder
		for _, req := range []wire.Request{request, {ID: 1, Cancel: true}, {ID: 2, Op: "unlock"}} {
			if err := json.NewEncoder(&in).Encode(req); err != nil {
				t.Fatal(err)
			}
		}
		families := []op.Family{p.family(), p.actionFamily(), unlock}
		s := newServer(&out, slog.New(slog.DiscardHandler), families)
		if err := s.serve(t.Context(), strings.NewReader(in.String())); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), context.Canceled.Error()) {
			t.Errorf("%s was not cancelled:\n%s", request.Op, &out)
		}
	}
}
