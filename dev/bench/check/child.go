package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"github.com/anishathalye/porcupine"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/linearizability/online"
	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/linearizability/simulate"
)

// measurement is the result of a child process.
type measurement struct {
	Answer string        `json:"answer"`
	Time   time.Duration `json:"time_ns"` // CPU time
	Wall   time.Duration `json:"wall_ns"`
	Memory int64         `json:"memory_bytes"`
}

// decided reports whether there is a verdict, rather than a limit that was reached.
func (m *measurement) decided() bool { return m.Answer == "legal" || m.Answer == "illegal" }

// runChild simulates a history, runs the named measurement on it, and prints the resources used. It
// gives up at the limits; zero means no limit.
func runChild(name, params string, limit time.Duration, memory int64) error {
	var p simulate.Params
	if err := json.Unmarshal([]byte(params), &p); err != nil {
		return err
	}
	byKey := simulate.Run(p)
	var measured func() string
	switch name {
	case "ours":
		measured = func() string { return decideWithEngines(byKey) }
	case "porcupine":
		in := flatten(byKey)
		measured = func() string { return decideWithPorcupine(in) }
	case "file":
		path, err := save(byKey)
		if err != nil {
			return err
		}
		defer func() { _ = os.Remove(path) }() // it is in the temporary directory
		byKey = nil
		measured = func() string { return fromFile(path) }
	case "minimize":
		measured = func() string { return minimize(byKey) }
	case "online":
		events := eventsOf(byKey[0])
		measured = func() string { return checkOnline(byKey[0], events) }
	default:
		return errors.New("there is no measurement of that name")
	}
	debug.FreeOSMemory()
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil {
		return fmt.Errorf("reset the peak of memory: %w", err)
	}
	before, err := peakMemory()
	if err != nil {
		return err
	}
	cpuStart, wallStart := cpuTime(), time.Now()
	answers := make(chan string, 1)
	go func() { answers <- measured() }()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var m measurement
	for m.Answer == "" {
		select {
		case m.Answer = <-answers:
		case <-tick.C:
		}
		after, err := peakMemory()
		if err != nil {
			return err
		}
		m.Time, m.Wall, m.Memory = cpuTime()-cpuStart, time.Since(wallStart), after-before
		switch {
		case m.Answer != "" || limit == 0:
		case m.Time > limit:
			m.Answer = "timeout"
		case m.Memory > memory:
			m.Answer = "memory"
		}
	}
	return json.NewEncoder(os.Stdout).Encode(m)
}

// decideWithEngines decides each key with our engines, including the replay of the order.
func decideWithEngines(byKey [][]register.Op) string {
	answer := register.Legal
	for _, ops := range byKey {
		d := linearizability.Decide(context.Background(), ops, linearizability.DefaultBudget())
		if d.Answer == register.Illegal {
			return d.Answer.String()
		}
		if d.Answer == register.Undecided {
			answer = d.Answer
		}
	}
	return answer.String()
}

// input is the input of an operation for porcupine.
type input struct {
	key int
	op  register.Op
}

func flatten(byKey [][]register.Op) []porcupine.Operation {
	var all []porcupine.Operation
	for k, ops := range byKey {
		for _, o := range ops {
			all = append(all, porcupine.Operation{Input: input{k, o}, Call: o.Call, Return: o.Ret})
		}
	}
	slices.SortFunc(all, func(a, b porcupine.Operation) int { return int(a.Call - b.Call) })
	return all
}

// decideWithPorcupine decides with porcupine in the usual way: partitioned by key, with a hash of
// the state, and indeterminate operations open until the end.
func decideWithPorcupine(in []porcupine.Operation) string {
	model := porcupine.Model{
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			byKey := map[int][]porcupine.Operation{}
			for _, o := range all {
				k := o.Input.(input).key
				byKey[k] = append(byKey[k], o)
			}
			var parts [][]porcupine.Operation
			for k := range len(byKey) {
				parts = append(parts, byKey[k])
			}
			return parts
		},
		Init: func() any { return register.Absent },
		Step: func(state, in, _ any) (bool, any) {
			o := in.(input).op
			next, ok := o.Step(state.(register.Value))
			if !ok && o.Maybe {
				return true, state
			}
			return ok, next
		},
		Hash: func(s any) uint64 { return uint64(s.(register.Value)) * 0x9e3779b97f4a7c15 },
	}
	if porcupine.CheckOperations(model, in) {
		return register.Legal.String()
	}
	return register.Illegal.String()
}

// minimize decides an illegal history and minimizes the proof.
func minimize(byKey [][]register.Op) string {
	for _, ops := range byKey {
		d := linearizability.Decide(context.Background(), ops, linearizability.DefaultBudget())
		if d.Answer == register.Illegal {
			core := linearizability.Minimize(context.Background(), ops, d.Core)
			return fmt.Sprintf("illegal, %d operations left", len(core))
		}
	}
	return "not illegal"
}

// event is the call or the return of an operation.
type event struct {
	at       int64
	op       int32
	isReturn bool
}

// eventsOf returns the calls and returns of ops in order of time. An indeterminate operation times
// out after 10 ms.
func eventsOf(ops []register.Op) []event {
	events := make([]event, 0, 2*len(ops))
	for i, o := range ops {
		ret := o.Ret
		if o.Maybe {
			ret = o.Call + 10e6
		}
		events = append(events, event{o.Call, int32(i), false}, event{ret, int32(i), true})
	}
	slices.SortStableFunc(events, func(a, b event) int { return int(a.at - b.at) })
	return events
}

// checkOnline checks one key event by event.
func checkOnline(ops []register.Op, events []event) string {
	c := online.New()
	open := make([]*online.Op, len(ops))
	for _, e := range events {
		o := &ops[e.op]
		switch {
		case !e.isReturn:
			open[e.op] = c.Begin(o.Kind, online.Value(o.A), online.Value(o.B), o.Call, 0)
		case o.Maybe:
			c.Info(open[e.op], o.Call)
		default:
			c.Ok(open[e.op], online.Value(o.A), o.Call, o.Ret)
		}
		if c.Violation() != nil {
			return register.Illegal.String()
		}
	}
	if c.Undecided() != "" {
		return register.Undecided.String()
	}
	return register.Legal.String()
}

// cpuTime returns the CPU time of this process.
func cpuTime() time.Duration {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// peakMemory returns the largest resident set of this process since the last reset.
func peakMemory() (int64, error) {
	raw, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0, err
	}
	_, rest, found := bytes.Cut(raw, []byte("VmHWM:"))
	if !found {
		return 0, errors.New("/proc/self/status has no VmHWM")
	}
	kb, err := strconv.ParseInt(string(bytes.Fields(rest)[0]), 10, 64)
	return kb << 10, err
}
