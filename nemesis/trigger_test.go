package nemesis

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestTriggersFollowThePaceAndReportMisses(t *testing.T) {
	const (
		pace      = cluster.Pace(time.Minute)
		provoking = time.Second
		never     = time.Hour
	)
	limit := pace.Extend(reactTimeout)
	late := limit - time.Second
	inject := func(_ context.Context, _ *Env, step Step) (Effect, error) {
		return Effect{Nodes: []sut.NodeID{sut.NodeID(step.Target)}}, nil
	}
	onEvent := func(ctx context.Context, env *Env, _ Step) (Effect, error) {
		return env.injectOn(ctx, inject, Step{On: "truncate", Within: reactTimeout, Target: Struck})
	}
	inWindow := func(ctx context.Context, env *Env, _ Step) (Effect, error) {
		step := Step{During: "leaving", Within: reactTimeout, Target: "n3"}
		return env.injectDuring(ctx, task{step: step}, inject)
	}
	reaction := func(err error, mayFail bool) injector {
		return react(func(context.Context, *Env, Step) (Effect, error) {
			time.Sleep(provoking)
			return Effect{Nodes: []sut.NodeID{"n1"}}, err
		}, "truncate", inject, mayFail)
	}
	type nodes = []sut.NodeID
	type result struct {
		Outcome Outcome
		Nodes   nodes
		Took    time.Duration
	}
	for _, test := range []struct {
		name    string
		inject  injector
		eventAt time.Duration
		want    result
	}{
		{"a step sees a late event", onEvent, late, result{Installed, nodes{"n2"}, late}},
		{"a step misses its event", onEvent, never, result{SkippedFault, nil, limit}},
		{"a step misses its window", inWindow, never, result{Installed, nodes{"n3"}, limit}},
		{"a reaction sees a late event", reaction(nil, false), late,
			result{Installed, nodes{"n1", "n2"}, late}},
		{"a reaction misses its event", reaction(nil, false), never,
			result{Indeterminate, nodes{"n1"}, provoking + limit}},
		{"the provocation is skipped", reaction(Skip("no leader"), false), never,
			result{SkippedFault, nodes{"n1"}, provoking}},
		{"the provocation fails", reaction(errors.New("refused"), false), provoking / 2,
			result{Indeterminate, nodes{"n1", "n2"}, provoking}},
		{"the injection may make the provocation fail", reaction(errors.New("refused"), true),
			provoking / 2, result{Installed, nodes{"n1", "n2"}, provoking}},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				env := up(t, 3)
				env.Pace = pace
				env.Events.Feed("n2", []byte(`{"ev":"start"}`))
				event := time.AfterFunc(test.eventAt, func() {
					env.Events.Feed("n2", []byte(`{"ev":"truncate"}`))
				})
				defer event.Stop()
				began := time.Now()
				eff, err := test.inject(t.Context(), env, Step{})
				got := result{Installed, eff.Nodes, time.Since(began)}
				if Skipped(err) {
					got.Outcome = SkippedFault
				} else if err != nil {
					got.Outcome = Indeterminate
				}
				if diff := cmp.Diff(test.want, got); diff != "" {
					t.Errorf("error %v (-want +got)\n%s", err, diff)
				}
			})
		})
	}
}
