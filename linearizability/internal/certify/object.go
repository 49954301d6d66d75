package certify

import (
	"fmt"
	"math"

	"github.com/anishathalye/porcupine"
)

// Timed is the interval in which an operation took effect, both ends included. If Maybe is set, the
// operation may not have taken effect.
type Timed struct {
	Call, Ret int64
	Maybe     bool
}

// Replay checks that order is a linearization of n operations: it contains each operation once,
// except that a Maybe can be missing, and no operation comes after one that was called only after
// it had returned. Replay calls apply for each operation in order; apply reports whether the
// operation is possible at that point.
func Replay(n int, timed func(i int32) Timed, order []int32, apply func(i int32) bool) error {
	placed := make([]bool, n)
	latestCall := int64(0) // the latest call so far
	for at, i := range order {
		if i < 0 || int(i) >= n {
			return fmt.Errorf("place %d: there is no operation %d", at, i)
		}
		op := timed(i)
		switch {
		case placed[i]:
			return fmt.Errorf("place %d: operation %d happens twice", at, i)
		case at > 0 && op.Ret < latestCall:
			return fmt.Errorf("place %d: operation %d had returned before one ahead of it "+
				"was called", at, i)
		case !apply(i):
			return fmt.Errorf("place %d: operation %d cannot happen there", at, i)
		}
		placed[i] = true
		if at == 0 || op.Call > latestCall {
			latestCall = op.Call
		}
	}
	for i := range placed {
		if !placed[i] && !timed(int32(i)).Maybe {
			return fmt.Errorf("operation %d is missing", i)
		}
	}
	return nil
}

// MaxIllegal is the largest number of operations that [Impossible] and [Illegal] accept.
const MaxIllegal = 64

// Impossible uses porcupine to decide a few operations on an object that begins in state 0; step
// returns the states in which an operation can leave it. illegal reports that no order is a
// linearization. decided is false if there are too many operations, or if it took more than
// maxSteps.
func Impossible(
	ops []Timed, step func(state int32, i int) []int32, maxSteps int,
) (illegal, decided bool) {
	if len(ops) > MaxIllegal {
		return false, false
	}
	model := porcupine.NondeterministicModel{
		Init: func() []any { return []any{int32(0)} },
		Step: func(state, in, _ any) (next []any) {
			i := in.(int)
			if maxSteps--; maxSteps < 0 {
				return nil
			}
			for _, s := range step(state.(int32), i) {
				next = append(next, s)
			}
			if ops[i].Maybe { // it may not have happened
				next = append(next, state)
			}
			return next
		},
	}
	calls := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		calls[i] = porcupine.Operation{ClientId: i, Input: i, Call: op.Call, Return: op.Ret}
		if op.Maybe {
			calls[i].Return = math.MaxInt64
		}
	}
	legal := porcupine.CheckOperations(model.ToModel(), calls)
	return !legal && maxSteps >= 0, maxSteps >= 0
}
