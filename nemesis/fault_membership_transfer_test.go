package nemesis

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestRacingTransfersOverlap(t *testing.T) {
	for race, want := range map[string]int{"no": 1, "yes": racingTransfers} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			env.Admin = slowTransfers{env.Admin}
			var mu sync.Mutex
			pending, most := 0, 0
			env.Note = func(_ string, _ sut.NodeID, value any) {
				mu.Lock()
				defer mu.Unlock()
				switch op := value.(MemberOp); {
				case op.Op != "transfer":
				case op.Type == "invoke":
					pending++
				default:
					pending--
				}
				most = max(most, pending)
			}
			n := injectAll(t, env,
				Step{ID: 1, Fault: "membership-transfer", Target: "n2", Params: Params{"race": race}})
			n.Heal(t.Context())
			if most != want {
				t.Errorf("race=%s: %d transfers were pending at once, want %d", race, most, want)
			}
		})
	}
}

// slowTransfers is an [Admin] whose transfers take longer than the requests of a race are apart.
type slowTransfers struct{ Admin }

func (s slowTransfers) Transfer(ctx context.Context, via, to sut.NodeID) error {
	time.Sleep(2 * maxRacingDelay)
	return s.Admin.Transfer(ctx, via, to)
}
