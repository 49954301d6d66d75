package timing

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

func TestCPUTimeOfPhases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nodes, own = cputime.Nodes, cputime.Raftcheck
		used := cputime.Times{}
		s := Stopwatch{OwnCPU: func() cputime.Times { return used }}
		s.Begin("start")
		readings := []cputime.Times{{nodes: 5}, {nodes: 4}, {nodes: 7}, nil, {nodes: 20}, {nodes: 23}}
		var calls atomic.Int32
		s.AddMeter(func(context.Context) cputime.Times { return readings[calls.Add(1)-1] })
		hung := make(chan cputime.Times)
		defer close(hung)
		s.AddMeter(func(context.Context) cputime.Times { return <-hung })
		for _, name := range []string{"overtaken", "work", "no end", "no start", "last"} {
			used[own]++
			s.Begin(name)
			synctest.Wait()
			s.Phases() // changes nothing
		}
		s.StopMeters(t.Context())
		s.Begin("judge")
		used[own] += 9
		want := []Phase{
			{Name: "start", CPU: cputime.Times{own: 1, nodes: 5}},
			{Name: "overtaken", CPU: cputime.Times{own: 1, nodes: 0}},
			{Name: "work", CPU: cputime.Times{own: 1, nodes: 2}},
			{Name: "no end", CPU: cputime.Times{own: 1}},
			{Name: "no start", CPU: cputime.Times{own: 1}},
			{Name: "last", Took: lastReadingWait, CPU: cputime.Times{own: 0, nodes: 3}},
			{Name: "judge", CPU: cputime.Times{own: 9}},
		}
		if diff := cmp.Diff(s.Phases(), want); diff != "" {
			t.Errorf("-got +want:\n%s", diff)
		}
	})
}
