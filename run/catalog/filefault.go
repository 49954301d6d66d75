package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/systems/described"
)

// For returns c extended with the custom faults in the system file of s, if s has a file. Errors
// cite the position in that file.
func (c Catalog) For(s sut.System) (Catalog, error) {
	file, ok := s.(*described.System)
	if !ok {
		return c, nil
	}
	for _, spec := range file.Faults() {
		harms, err := parseHarms(spec.Harms)
		if err == nil {
			c.customFaults = append(slices.Clip(c.customFaults), fileFault{spec, harms})
			c.faults, err = nemesis.NewCatalog(c.customFaults...)
		}
		if err != nil {
			return Catalog{}, spec.Wrong(err)
		}
	}
	return c, nil
}

// parseHarms parses the "harms" of a fault: the effects that it may have on a correct store. The
// names are the same as in a history.
func parseHarms(names []string) (harms history.Harms, err error) {
	// The harms are the bits below HarmsNothing. A higher bit stands for an unknown name.
	allowedHarms := (history.HarmsNothing - 1) &^ history.ChangesMembers
	if names == nil {
		return 0, fmt.Errorf("the fault needs the key \"harms\": use [] if the store must work as "+
			"usual during the fault, or list any of %v", allowedHarms)
	}
	raw, err := json.Marshal(names)
	if err == nil {
		err = json.Unmarshal(raw, &harms)
	}
	if err == nil && harms > history.HarmsNothing {
		err = fmt.Errorf("invalid harms %q: want any of %v", names, allowedHarms)
	}
	return harms, err
}

// fileFault is a custom fault that a system file defines. The client driver carries out its
// requests, since only the driver is in the network of the cluster.
type fileFault struct {
	spec  described.Fault
	harms history.Harms
}

// Name implements [nemesis.Fault].
func (f fileFault) Name() string { return f.spec.Name }

// Family implements [nemesis.Fault].
func (fileFault) Family() string { return "custom" }

// Doc implements [nemesis.Fault].
func (f fileFault) Doc() string { return cmp.Or(f.spec.Doc, "a fault defined in the system file") }

// Harms returns what the file declares.
func (f fileFault) Harms() history.Harms { return f.harms }

// Solitary reports that the fault must not overlap other faults, which could stop a node that has
// to respond to an action.
func (fileFault) Solitary() bool { return true }

// StopsNodes reports whether one of the fault's actions is "stop".
func (f fileFault) StopsNodes() bool { return f.spec.Stops }

// Commands returns the inject and undo actions. On a running cluster both must be commands, because
// the journal from which faults are healed can record only commands.
func (f fileFault) Commands() []attachspec.Action {
	return []attachspec.Action{attachspec.Action(f.spec.Inject), attachspec.Action(f.spec.Undo)}
}

// Targets implements [nemesis.Fault].
func (f fileFault) Targets() (all []nemesis.Target) {
	for _, t := range f.spec.Targets {
		all = append(all, nemesis.Target(t))
	}
	if all == nil {
		return []nemesis.Target{nemesis.Leader, nemesis.Follower, nemesis.Minority}
	}
	return all
}

const (
	// verifyLimit bounds the wait until a fault is seen to be in effect.
	verifyLimit = 3 * time.Second
	// undoLimit bounds the attempts to undo a fault on a node, which may have to start first.
	undoLimit = 10 * time.Second
	// actionPause is the first pause between two attempts of an action.
	actionPause = 20 * time.Millisecond
)

// Inject implements [nemesis.Fault]. The fault is injected once into each node, and is undone on
// every node that did not refuse it.
func (f fileFault) Inject(
	ctx context.Context, env *nemesis.Env, step nemesis.Step,
) (eff nemesis.Effect, err error) {
	target, err := env.Resolve(ctx, step)
	if err != nil {
		return eff, err
	}
	in := &injection{fileFault: f, env: env, inDoubt: map[sut.NodeID]error{}}
	var refusedErr, uncertainErr error
	for _, id := range target {
		if in.hasExited(ctx, id) { // it exited before the injection
			refusedErr = errors.Join(refusedErr, fmt.Errorf("%s is not running", id))
			continue
		}
		err := in.run(ctx, id, f.spec.Inject)
		if sut.Definite(err) {
			refusedErr = errors.Join(refusedErr, fmt.Errorf("inject into %s: %w", id, err))
			continue
		}
		in.nodes = append(in.nodes, id)
		if err == nil {
			err = in.verify(ctx, id)
		}
		if err != nil {
			uncertainErr = errors.Join(uncertainErr, fmt.Errorf("inject into %s: %w", id, err))
		}
		if in.inDoubt[id] != nil {
			break // do not risk the data of another node
		}
	}
	if len(in.nodes) == 0 {
		return eff, nemesis.Skip("%v", refusedErr)
	}
	eff = nemesis.Effect{Nodes: slices.Clone(in.nodes), Undo: in.undo}
	if uncertainErr == nil {
		evidence := map[string]any{"succeeded": cmp.Or(f.spec.Verify, f.spec.Inject)}
		if f.spec.Verify == "" && attachspec.Of(env.System) != nil {
			evidence[faultrecord.UnverifiedKey] = "the system file does not say how to verify it"
		}
		eff.Evidence = evidence
	}
	return eff, uncertainErr
}

// injection is a [fileFault] that may be in effect.
type injection struct {
	fileFault
	env   *nemesis.Env
	nodes []sut.NodeID // the nodes on which the fault has not been undone
	// inDoubt has the error of each node on which an action failed while the node was stopped.
	inDoubt map[sut.NodeID]error
}

// verify waits until the fault is seen to be in effect on a node, if the file says how.
func (in *injection) verify(ctx context.Context, id sut.NodeID) error {
	if in.spec.Verify == "" {
		return nil
	}
	return in.retry(ctx, verifyLimit, func(ctx context.Context) error {
		if in.hasExited(ctx, id) {
			return nil // the exit is the effect of the fault
		}
		if err := in.run(ctx, id, in.spec.Verify); err != nil {
			return fmt.Errorf("verify: %w", err)
		}
		return nil
	})
}

func (in *injection) undo(ctx context.Context) (any, error) {
	errs := map[sut.NodeID]error{}
	for _, id := range in.nodes {
		errs[id] = in.run(ctx, id, in.spec.Undo)
	}
	// Restart exited nodes even if an undo failed. If a node does not start, its exit is reported.
	startCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), in.env.Pace.Extend(undoLimit))
	defer cancel()
	_ = in.restartExited(startCtx)
	var failure error
	var remaining []sut.NodeID
	for _, id := range in.nodes {
		if err := cmp.Or(errs[id], in.clearDoubt(ctx, id)); err != nil {
			remaining = append(remaining, id)
			failure = errors.Join(failure, fmt.Errorf("undo on %s: %w", id, err))
		}
	}
	in.nodes = remaining
	if len(remaining) > 0 {
		return nil, failure
	}
	return map[string]any{"succeeded": in.spec.Undo}, nil
}

// restartExited starts all processes that have exited, since a node may not respond without the
// others. The checkers report an exit that the harms do not explain.
func (in *injection) restartExited(ctx context.Context) error {
	var errs []error
	for _, id := range in.nodes {
		if in.hasExited(ctx, id) {
			if err := in.env.Act(ctx, id, action.Action{Kind: action.Revive}); err != nil {
				errs = append(errs, fmt.Errorf("start %s: %w", id, err))
			}
		}
	}
	return errors.Join(append(errs, in.env.StartExited(ctx, in.nodes))...)
}

// hasExited reports whether the process of a node is gone, and the fault may have caused that.
func (in *injection) hasExited(ctx context.Context, id sut.NodeID) bool {
	const mayCauseExit = history.EndsProcess | history.RestartsProcess | history.FailsDisk |
		history.FillsDisk | history.ShortensFiles | history.LimitsMemory | history.Misconfigures
	if !in.harms.Any(mayCauseExit) {
		return false
	}
	state, err := in.env.Cluster.Host(id).State(ctx)
	return err == nil && state == cluster.Gone
}

// retry calls try until it succeeds or the limit has passed. It returns the last error that the
// limit did not cause, if there is such an error.
func (in *injection) retry(
	ctx context.Context, limit time.Duration, try func(context.Context) error,
) (last error) {
	ctx, cancel := context.WithTimeout(ctx, in.env.Pace.Extend(limit))
	defer cancel()
	_ = wait.Until(ctx, actionPause, func() bool { // last says why the limit was reached
		err := try(ctx)
		wasCutShort := err != nil && ctx.Err() != nil
		if last == nil || !wasCutShort {
			last = err
		}
		return last == nil
	})
	return last
}
