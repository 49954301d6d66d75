// Package workloads defines what clients do to a store and what they must observe. A [Workload] has
// a generator of operations, a client that executes them, and the checkers that check the history.
//
// This package is for users who write a workload of their own. They need [New] with its [Spec],
// and [Complete]; [Workload] is the full contract, and [Traits] are optional. The other exported
// names are the built-in workloads, one in each file, and the functions that look them up.
package workloads

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Workload is a way of using a store, with a promise that the store must keep. It is immutable and
// may be used by any number of runs at once.
type Workload interface {
	// Name is the argument of --workload. Doc is a one-line description.
	Name() string
	Doc() string
	// Model returns the name of the model that the history is checked against, for its header.
	Model() string
	// Functions lists the functions of its operations. If one of these functions never succeeded, the
	// run has not tested what it was meant to test.
	Functions() []string
	// Needs lists the capabilities that clients of the system must have. A system that lacks a
	// capability is refused before anything starts.
	Needs() []sut.Ability
	// Operations returns the operations of a run.
	Operations(rng *rand.Rand, load Load) Operations
	// Do carries op out over conn and returns it with its outcome. It runs in the client driver, and
	// is called concurrently with different connections.
	Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op
	// Checkers returns the checkers of the promise.
	Checkers() []check.Checker
	// Deeds returns the effects of an operation on the keys of the store, given its invocation, its
	// completion and its outcome; see [check.Effects]. The second result is false if the effects are
	// unknown. A workload that returns false for every operation, as those of [New] do, is not
	// compared with the log in the traces of nodes.
	Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool)
}

// Fitted is a Workload that adapts to what a system supports.
type Fitted interface {
	// For returns the variant of the workload that uses what s supports. The checkers of the workload
	// check all its variants.
	For(s sut.System) Workload
}

// Operations generates the operations of one run. It never ends; the caller limits the number of
// operations.
//
// An implementation may have a method HasRequired() bool, which reports whether the next operation
// must succeed for the checkers to test anything. A run continues briefly after its time limit for
// such operations.
type Operations interface {
	generator.Generator
	// Final lists the reads at the end of a run, each of which must succeed on every node. The reads
	// differ in F or Key.
	Final() []history.Op
}

// All lists the built-in workloads in order of their names, except "whole-api", which takes its
// operations from a system file. [Named] finds that workload too.
func All() []Workload {
	return []Workload{Append{}, Bank{}, Counter{}, Retry{}, Lease{}, Lock{}, logWorkload{},
		Membership{}, Mixed{}, Queue{}, Register{}, Stale{}, Set{}, Watch{}}
}

// allWithAPI is [All] with [wholeAPI]. All omits it because programs call Operations on the results
// of All, and wholeAPI needs a call of [Fitted.For] first.
func allWithAPI() []Workload { return append(All(), wholeAPI{}) }

// Fits returns an error that names what w needs and s does not support, or what the [Spec] of w
// lacks. It returns nil if w can run on s.
func Fits(w Workload, s sut.System) error {
	if spec, ok := w.(interface{ validate() error }); ok {
		if err := spec.validate(); err != nil {
			return err
		}
	}
	if fitted, ok := w.(Fitted); ok {
		w = fitted.For(s)
	}
	needs := w.Needs()
	if runsNatively(s, w) {
		// The clients implement each operation themselves, so drop the needs of the built-in workload. w
		// may be a variant of that workload with the same name; its additional needs still apply.
		plain := w
		if builtIn, err := Named(w.Name()); err == nil {
			plain = builtIn
		}
		needs = slices.DeleteFunc(slices.Clone(needs), func(a sut.Ability) bool {
			return slices.Contains(plain.Needs(), a)
		})
	}
	missing := sut.Missing(s, needs)
	_, plainTxnsSuffice := w.(interface{ needsNoConditions() })
	if plainTxnsSuffice && slices.Contains(sut.Abilities(s), sut.AblePlainTxn) {
		missing = slices.DeleteFunc(missing, func(a sut.Ability) bool { return a == sut.AbleTxn })
	}
	if len(missing) == 0 {
		return nil
	}
	var names []string
	for _, a := range missing {
		names = append(names, string(a))
	}
	err := fmt.Errorf("workload %q needs %s, which the system %q does not support",
		w.Name(), strings.Join(names, ", "), s.Name())
	if keys := capability.Of(s).KeysForWorkload(w.Name(), missing); keys != "" {
		return fmt.Errorf("%w; to support the workload, the system file needs %s", err, keys)
	}
	return err
}

// runsNatively reports whether the clients of s implement all operations of w; see [sut.Doer].
func runsNatively(s sut.System, w Workload) bool {
	return slices.Contains(sut.Abilities(s), sut.AbleAll(w.Name()))
}

// Named returns a built-in workload by its name. The error suggests names that exist.
func Named(name string) (Workload, error) {
	var names []string
	for _, w := range allWithAPI() {
		if w.Name() == name {
			return w, nil
		}
		names = append(names, w.Name())
	}
	sort.Strings(names)
	return nil, fmt.Errorf("unknown workload %q%s", name, phrase.Suggest(name, names))
}
