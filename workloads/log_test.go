package workloads

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// emptyLog has no messages. It either says so, or is silent.
type emptyLog struct {
	sut.Conn
	silent bool
}

func (l emptyLog) Do(
	ctx context.Context, _, _, _ string, _ json.RawMessage,
) (json.RawMessage, error) {
	if l.silent {
		exchange.RecordSilence(ctx)
	}
	return json.RawMessage("[]"), nil
}

func TestAFinalReadSaysWhetherItEndedInSilence(t *testing.T) {
	for _, silent := range []bool{false, true} {
		done := logWorkload{}.Do(t.Context(), emptyLog{silent: silent}, history.Op{F: "read"})
		var got history.Op // clients may run in another process, which sends JSON
		if err := json.Unmarshal(payload.JSON(done), &got); err != nil {
			t.Fatal(err)
		}
		if got.Type != history.Ok || got.SilentEnd != silent {
			t.Errorf("silent %t: got %+v", silent, got)
		}
	}
}
