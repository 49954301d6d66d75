package nemesis

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// trigger delays a fault until a [condition] is met. Reactive faults, steps with [Step.On] and
// steps with [Step.During] all wait through a trigger.
//
// If the condition is not met in time, the outcome of the step depends on what was injected:
//
//	nothing                    skipped
//	only the provoking fault   indeterminate, so that checkers exempt its harms
//	the fault itself           installed, with the miss in the evidence; see evenIfMissed
type trigger struct {
	name      string // of the event or window
	condition condition
	// timeout bounds the wait, and is extended for a slow cluster. It begins when provoke has
	// returned.
	timeout time.Duration
	// provoke injects a fault that causes the condition, as killing the leader causes an election; nil
	// for none.
	provoke func() (Effect, error)
	// provokeMayFail ignores an error of provoke, which the triggered fault may have caused.
	provokeMayFail bool
	// evenIfMissed injects the fault even if the condition was not met. The condition's evidence must
	// then report the miss.
	evenIfMissed bool
}

// condition is what a [trigger] waits for: an event, or an open window. Its methods are called at
// most once, in this order.
type condition interface {
	// await reports whether the condition was met before ctx ended.
	await(ctx context.Context) bool
	// target returns the target for step. It must not query nodes, since that would delay the fault.
	target(step Step) (Target, error)
	// evidence returns the evidence of eff, and how soon after the condition the fault took effect.
	// began is when its injection began.
	evidence(began time.Time, eff Effect) any
}

// fire waits for the condition, and then calls inject. The effect includes the provoking fault.
func (t trigger) fire(ctx context.Context, env *Env, step Step, inject injector) (Effect, error) {
	met, awaitCause := t.wait(ctx, env)
	if !met && !t.evenIfMissed {
		return t.resultOfMiss(env, awaitCause)
	}
	reaction, err := t.injectNow(ctx, env, step, inject)
	if awaitCause == nil {
		return reaction, err
	}
	cause, causeErr := awaitCause()
	both := combineEffects(cause, reaction)
	switch {
	case err != nil:
		return both, fmt.Errorf("inject a fault after %s: %w", t.name, err)
	case causeErr != nil && !t.provokeMayFail:
		return both, causeErr
	}
	both.Evidence = map[string]any{"provoked": cause.Evidence, "reaction": reaction.Evidence}
	return both, nil
}

// wait starts t.provoke, and reports whether the condition was met in time. That may happen before
// t.provoke returns, so the caller must call awaitCause, which waits for its result. awaitCause is
// nil if t.provoke is nil.
func (t trigger) wait(ctx context.Context, env *Env) (met bool, awaitCause func() (Effect, error)) {
	limit, what := env.scaleTimeout(t.timeout), t.name+", which triggers a fault"
	if t.provoke == nil {
		waitCtx, cancel := env.waits.begin(ctx, limit, what)
		defer cancel()
		return t.condition.await(waitCtx), nil
	}
	waitCtx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var provoking sync.WaitGroup
	var cause Effect
	var err error
	provoking.Go(func() {
		defer giveUp()
		if cause, err = t.provoke(); !Skipped(err) {
			timeoutCtx, cancel := env.waits.begin(waitCtx, limit, what)
			defer cancel()
			<-timeoutCtx.Done()
		}
	})
	return t.condition.await(waitCtx), func() (Effect, error) {
		provoking.Wait()
		return cause, err
	}
}

// resultOfMiss returns the result of a step whose fault is not injected, since its condition was
// not met.
func (t trigger) resultOfMiss(env *Env, awaitCause func() (Effect, error)) (Effect, error) {
	miss := fmt.Errorf("no node reported %s within %v", t.name,
		env.scaleTimeout(t.timeout).Round(time.Millisecond))
	if awaitCause == nil {
		return Effect{}, Skip("%v", miss)
	}
	cause, err := awaitCause()
	if Skipped(err) {
		return cause, err
	}
	return cause, errors.Join(err, miss)
}

// injectNow injects the fault into the target that the condition selects.
func (t trigger) injectNow(
	ctx context.Context, env *Env, step Step, inject injector,
) (eff Effect, err error) {
	if step.Target, err = t.condition.target(step); err != nil {
		return Effect{}, err
	}
	began := time.Now()
	if eff, err = inject(ctx, env, step); err == nil {
		eff.Evidence = t.condition.evidence(began, eff)
	}
	return eff, err
}
