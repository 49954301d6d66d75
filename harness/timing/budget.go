package timing

import (
	"context"
	"errors"
	"time"
)

// ErrBudget is the cancellation cause of a context whose budget has run out. A budget is the total
// time that the user allows for a command.
var ErrBudget = errors.New("the budget ended")

// CutObservation is the observation in a history that the budget ran out during the run.
const CutObservation = "budget_cut"

// These are the deadlines of the clean-up steps, counted from the end of the budget; see [Linger].
// A step that ends early leaves its time to the next.
const (
	ResponsesBy = 1 * time.Second  // pending operations get their responses
	HealedBy    = 4 * time.Second  // faults are healed
	LogsBy      = 7 * time.Second  // the logs are complete, and checking begins
	CheckedBy   = 12 * time.Second // checking and rendering are cancelled
	RemovedBy   = 17 * time.Second // the cluster is removed
	EndedBy     = 18 * time.Second // the run has its result, or is abandoned
)

// budgetKey is the key of the time at which the budget of a context ends.
type budgetKey struct{}

// WithBudget returns a context that ends at until with the cause [ErrBudget]. The zero time is no
// limit, and an earlier budget of ctx still applies.
//
// The context has no deadline, since code that sees [context.DeadlineExceeded] concludes that its
// own limit has passed, and blames the node that it has waited for.
func WithBudget(ctx context.Context, until time.Time) (context.Context, context.CancelFunc) {
	if end, ok := ctx.Value(budgetKey{}).(time.Time); until.IsZero() || ok && end.Before(until) {
		return context.WithCancel(ctx)
	}
	return cancelAt(context.WithValue(ctx, budgetKey{}, until), until)
}

// IsCut reports whether a budget has ended ctx.
func IsCut(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrBudget) }

// Linger returns a context for clean-up, which is not cancelled with ctx. If ctx has a budget, the
// new context ends when grace has passed after the end of that budget.
func Linger(ctx context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx = context.WithoutCancel(ctx)
	if end, ok := ctx.Value(budgetKey{}).(time.Time); ok {
		return cancelAt(ctx, end.Add(grace))
	}
	return context.WithCancel(ctx)
}

func cancelAt(ctx context.Context, at time.Time) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	left := time.Until(at)
	if left <= 0 {
		cancel(ErrBudget)
	}
	timer := time.AfterFunc(left, func() { cancel(ErrBudget) })
	return ctx, func() {
		timer.Stop()
		cancel(nil)
	}
}

// BootObservation is the observation in a history that the cluster did not start in time, or at
// all.
const BootObservation = "boot_failed"
