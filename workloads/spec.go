package workloads

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Spec describes a workload for [New]. C is the type of the connections that the workload uses:
// the [sut.Conn] of one adapter, or an interface such as [sut.KV].
//
// Name, Next, Do and Checkers are required. The functions must keep no state between calls: Next
// and Do run in different processes, and several runs may use the workload at once.
type Spec[C any] struct {
	// Name is the argument of --workload. Doc is a one-line description.
	Name, Doc string
	// Needs lists the capabilities that a system must declare; see [sut.Able]. Any text that the
	// system and the workload agree on is a capability. A workload without needs fits every system,
	// and its operations fail if the connections of the system are not of type C.
	Needs []sut.Ability
	// Functions lists the functions ([history.Op.F]) that must each succeed at least once, or else
	// the verdict is Unknown. Call a function that changes nothing "read" or "list".
	Functions []string
	// Next returns the F, Key and Value of the nth operation of a run. n counts from 1, so it can
	// serve as a unique value. rng must be the only source of randomness.
	Next func(rng *rand.Rand, n int) history.Op
	// Final lists the reads at the end of a run; see [Operations].
	Final []history.Op
	// Do executes op over conn, without retries, and returns the result of [Complete].
	Do func(ctx context.Context, conn C, op history.Op) history.Op
	// Checkers check the history, in addition to the checkers of every run.
	Checkers []check.Checker
	// Traits are optional.
	Traits Traits
}

// New returns the workload that spec describes. If a required field is missing, [Fits] reports it.
//
// The workload ignores the [Load], and its operations are not compared with the log in the traces
// of nodes. To change either of these, or to generate operations that depend on earlier responses,
// embed the result in a struct and override a method of [Workload].
func New[C any](spec Spec[C]) Workload { return &specWorkload[C]{spec} }

// specWorkload is the [Workload] of a [Spec].
type specWorkload[C any] struct{ spec Spec[C] }

// Name implements [Workload].
func (w *specWorkload[C]) Name() string { return w.spec.Name }

// Doc implements [Workload].
func (w *specWorkload[C]) Doc() string { return w.spec.Doc }

// Model implements [Workload].
func (w *specWorkload[C]) Model() string { return w.spec.Name }

// Functions implements [Workload].
func (w *specWorkload[C]) Functions() []string { return slices.Clone(w.spec.Functions) }

// Needs implements [Workload].
func (w *specWorkload[C]) Needs() []sut.Ability { return slices.Clone(w.spec.Needs) }

// Checkers implements [Workload].
func (w *specWorkload[C]) Checkers() []check.Checker { return slices.Clone(w.spec.Checkers) }

// Traits returns the [Traits] of the workload.
func (w *specWorkload[C]) Traits() Traits { return w.spec.Traits }

// Operations implements [Workload].
func (w *specWorkload[C]) Operations(rng *rand.Rand, _ Load) Operations {
	n := 0
	next := func() history.Op {
		n++
		return w.spec.Next(rng, n)
	}
	return specOps{generator.Func(next), w.spec.Final}
}

// Do implements [Workload].
func (w *specWorkload[C]) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	c, ok := conn.(C)
	if !ok {
		err := fmt.Errorf("workload %q needs a connection of type %v, but the system provides a %T",
			w.spec.Name, reflect.TypeFor[C](), conn)
		return Complete(op, false, nil, sut.Failed(sut.Own(err)))
	}
	return w.spec.Do(ctx, c, op)
}

// Deeds implements [Workload].
func (*specWorkload[C]) Deeds(*history.Op, *history.Op, history.Type) ([]check.Effect, bool) {
	return nil, false
}

// validate returns an error that names the required fields that are missing.
func (w *specWorkload[C]) validate() error {
	var missing []string
	require := func(field string, set bool) {
		if !set {
			missing = append(missing, field)
		}
	}
	require("Name", w.spec.Name != "")
	require("Next", w.spec.Next != nil)
	require("Do", w.spec.Do != nil)
	require("Checkers", len(w.spec.Checkers) > 0)
	if len(missing) > 0 {
		return fmt.Errorf("workload %q is incomplete: set %s in its workloads.Spec", w.spec.Name,
			strings.Join(missing, ", "))
	}
	return nil
}

// specOps is a generator with fixed final reads.
type specOps struct {
	generator.Generator
	final []history.Op
}

func (o specOps) Final() []history.Op { return slices.Clone(o.final) }
