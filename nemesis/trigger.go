package nemesis

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// trigger holds a fault back until its moment comes. Reactive faults, steps with [Step.On] and
// steps with [Step.During] all wait through a trigger.
//
// A fault that misses its moment never counts as injected at that moment, and the outcome of its
// step says what was done to the cluster instead:
//
//	nothing                      skipped
//	only the provocation         indeterminate, so that checkers excuse its harms
//	the fault, at another time   installed, with the miss in the evidence; see evenIfMissed
type trigger struct {
	name   string // of the event or window
	moment moment
	// limit bounds the wait in a cluster of the usual pace. It begins when provoke has returned.
	limit time.Duration
	// provoke injects a fault that brings the moment about; nil for none. provokeMayFail says that the
	// triggered fault may make the provocation fail.
	provoke        func() (Effect, error)
	provokeMayFail bool
	// evenIfMissed injects the fault after a miss, too. The moment's evidence must report the miss.
	evenIfMissed bool
}

// moment is what a [trigger] waits for. Its methods are called at most once, in this order.
type moment interface {
	// await reports whether the moment came before ctx ended.
	await(ctx context.Context) bool
	// aim returns the target of step. It asks no node, since the moment would pass meanwhile.
	aim(step Step) (Target, error)
	// evidence adds to the evidence of eff how close to the moment the fault came. began is when its
	// injection began.
	evidence(began time.Time, eff Effect) any
}

// fire waits for the moment, and then calls inject. The effect includes the provocation.
func (t trigger) fire(ctx context.Context, env *Env, step Step, inject injector) (Effect, error) {
	came, provoked := t.wait(ctx, env)
	if !came && !t.evenIfMissed {
		return t.missed(env, provoked)
	}
	hit, err := t.injectAtMoment(ctx, env, step, inject)
	if provoked == nil {
		return hit, err
	}
	cause, causeErr := provoked()
	both := together(cause, hit)
	switch {
	case err != nil:
		return both, fmt.Errorf("inject a fault after %s: %w", t.name, err)
	case causeErr != nil && !t.provokeMayFail:
		return both, causeErr
	}
	both.Evidence = map[string]any{"provoked": cause.Evidence, "reaction": hit.Evidence}
	return both, nil
}

// wait provokes the moment, and reports whether it came in time. The moment may come before the
// provocation is verified, so the caller must call provoked, which waits for the provocation's
// result. provoked is nil if the trigger provokes nothing.
func (t trigger) wait(ctx context.Context, env *Env) (came bool, provoked func() (Effect, error)) {
	limit, what := env.allow(t.limit), t.name+", which triggers a fault"
	if t.provoke == nil {
		waiting, cancel := env.waits.begin(ctx, limit, what)
		defer cancel()
		return t.moment.await(waiting), nil
	}
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var provoking sync.WaitGroup
	var cause Effect
	var err error
	provoking.Go(func() {
		defer giveUp()
		if cause, err = t.provoke(); !Skipped(err) {
			limited, cancel := env.waits.begin(waiting, limit, what)
			defer cancel()
			<-limited.Done()
		}
	})
	return t.moment.await(waiting), func() (Effect, error) {
		provoking.Wait()
		return cause, err
	}
}

// missed returns the result of a step whose fault is not injected, since its moment did not come.
func (t trigger) missed(env *Env, provoked func() (Effect, error)) (Effect, error) {
	miss := fmt.Errorf("no node reported %s within %v", t.name,
		env.allow(t.limit).Round(time.Millisecond))
	if provoked == nil {
		return Effect{}, Skip("%v", miss)
	}
	cause, err := provoked()
	if Skipped(err) {
		return cause, err
	}
	return cause, errors.Join(err, miss)
}

// injectAtMoment injects the fault into the target that the moment selects.
func (t trigger) injectAtMoment(
	ctx context.Context, env *Env, step Step, inject injector,
) (eff Effect, err error) {
	if step.Target, err = t.moment.aim(step); err != nil {
		return Effect{}, err
	}
	began := time.Now()
	if eff, err = inject(ctx, env, step); err == nil {
		eff.Evidence = t.moment.evidence(began, eff)
	}
	return eff, err
}
