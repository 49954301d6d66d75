package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// SystemCheck is a short run of a system, with samples of its requests.
type SystemCheck struct {
	run.Result
	behaviour
	diagnosis
	hasSystemFile bool // the system is described by a file
	file          yamldoc.Value
	spec          run.Spec
	// original is the text of the user's file, and draft that text before the edits.
	original, draft string
	requests        *requestCheck // nil unless the file lists the store's own requests
	nodes           []node        // at the end of the run, if hasSystemFile

	mu sync.Mutex // guards the fields below, and behaviour, during the run
	// responses has, by node, the latest response to status.
	responses map[string]string
	// hasResponded has an entry for each node that was sent a request, which is true if it responded.
	hasResponded map[string]bool
	samples      samples
	// advice is the latest result of [adviceOn] that was not empty.
	advice string
}

func newSystemCheck(s run.Spec) *SystemCheck {
	file, _ := yamldoc.Parse(s.Config.System, s.Config.SystemSpec) // the system was opened from it
	return &SystemCheck{hasSystemFile: s.Config.SystemSpec != "", file: file, spec: s,
		behaviour: behaviour{reads: map[string]bool{}, writes: map[string]bool{}},
		responses: map[string]string{}, hasResponded: map[string]bool{}}
}

// Options are the options of [CheckSystem].
type Options struct {
	// Config has the settings of the request, with their secrets.
	Config config.Config
	// StallTimeout aborts a boot in which the nodes idle for that long; 0 never aborts.
	StallTimeout time.Duration
	// Watch starts to show the progress of a run with the given time limit, until stop is called.
	Watch func(limit time.Duration) (w run.Watch, stop func())
}

// CheckSystem makes a short run of the system of q, and diagnoses it. Unless the cluster was
// already running, the run kills and isolates the leader.
func CheckSystem(ctx context.Context, env run.Env, q run.Request, opts Options) *SystemCheck {
	original := q.Config.SystemSpec
	var sc *SystemCheck
	var rc *requestCheck
	if system := capability.Of(q.System); system.API != nil && q.Rights().CreatesNodes {
		opts.Config.SystemSpec, opts.Config.SystemFiles = original, q.Config.SystemFiles
		if rc, sc = opts.checkRequests(ctx, env, system); sc == nil && rc.harmless == "" {
			sc = newSystemCheck(q.Spec)
		}
		// Without the new rules, the run would wait for responses that never settle.
		opts.Config.SystemSpec, _ = withEdits(rc.harmless, rc.edits)
	}
	if sc == nil {
		sc = opts.shortRun(ctx, env, q, rc != nil && rc.sawNodesDiffer())
	}
	if !sc.Interrupted {
		sc.diagnose()
	}
	sc.original, sc.draft, sc.requests = original, original, rc
	if rc != nil {
		sc.prepend(rc.diagnosis)
		sc.draft = rc.text
	}
	return sc
}

// shortRun makes the run of [CheckSystem]. nodesDiffer is as for [plan].
func (opts Options) shortRun(
	ctx context.Context, env run.Env, q run.Request, nodesDiffer bool,
) *SystemCheck {
	if !q.Rights().CreatesNodes { // doctor injects faults only into its own nodes
		return opts.run(ctx, q, run.Attendant{})
	}
	runWith := func(steps []nemesis.Step) *SystemCheck {
		steps = append(comparingSteps(&q.Spec, steps), steps...)
		q, err := env.Request(plan(opts.Config, &q.Spec, steps, nodesDiffer))
		if err != nil {
			return &SystemCheck{Result: run.Result{Failure: err}}
		}
		q.EndsEarlyFor = crashes()
		return opts.run(ctx, q, run.Attendant{})
	}
	sc := runWith(append(failoverSteps(q.Spec, false), adminSteps(&q.Spec)...))
	if name := sc.unknownLeader(); name != "" && ctx.Err() == nil {
		writeLine(env.Stderr, "killing each node in turn, to find out which is the leader %.80q", name)
		return runWith(failoverSteps(q.Spec, true))
	}
	return sc
}

// HasFindings reports whether a healthy cluster has broken after a request or a fault.
func (sc *SystemCheck) HasFindings() bool { return len(sc.findings) > 0 }

// HasProblems reports whether the setup would spoil a test.
func (sc *SystemCheck) HasProblems() bool { return len(sc.problems) > 0 }

// run makes a run, samples the requests that the system sends to its nodes, and, for a system file,
// inspects the nodes.
func (opts Options) run(ctx context.Context, q run.Request, a run.Attendant) *SystemCheck {
	sc := newSystemCheck(q.Spec)
	var stopWatch func()
	q.Watch, stopWatch = opts.Watch(q.Config.TimeLimit)
	defer stopWatch()
	q.LogLevel, a.Observe = slog.LevelWarn, sc.observe
	runCtx, abortRun := context.WithCancelCause(ctx)
	defer abortRun(nil)
	if sc.hasSystemFile && q.Rights().SeesProcesses {
		q.CountSyncs = true
		a.Inspect = sc.watchNodes(ctx, &q, opts.StallTimeout, abortRun)
	}
	sc.Result = a.Do(runCtx, q)
	if timing.IsStalled(runCtx) && sc.Failure != nil {
		sc.Failure = exit.WithHint(sc.Failure, strings.TrimSuffix(fmt.Sprintf(
			"doctor gave up because all nodes were idle for %v, which --boot-limit turns off; %s",
			opts.StallTimeout, exit.HintOf(sc.Failure)), "; "))
	}
	sc.mu.Lock()
	defer sc.mu.Unlock()
	findStoreIDs(sc.nodes, sc.Dir, sc.responses)
	if sc.Report != nil {
		var err error
		sc.behaviour, err = readBehaviour(sc.Dir)
		sc.Failure = cmp.Or(sc.Failure, err)
	}
	return sc
}

// watchNodes returns the [run.Attendant.Inspect] for q, which inspects the nodes at the end of the
// run, and calls abort if their boot stalls.
func (sc *SystemCheck) watchNodes(
	ctx context.Context, q *run.Request, stallTimeout time.Duration, abort func(error),
) func(cluster.Cluster) func() {
	bootCtx, endBoot := context.WithCancel(ctx)
	if stallTimeout == 0 {
		endBoot()
	}
	display := q.Watch
	var hasServed atomic.Bool
	q.Watch = func(e run.Event) {
		switch {
		case e.Progress != nil:
			endBoot() // progress is reported only after the boot
			hasServed.Store(hasServed.Load() || e.Progress.Ok > 0)
		case e.Activity != "" && bootCtx.Err() == nil && !sc.awaitsLateNodes():
			e.Activity = timing.OrIdle(e.Activity, stallTimeout)
		}
		display(e)
	}
	return func(c cluster.Cluster) func() {
		var watch sync.WaitGroup
		watch.Go(func() {
			if awaitStall(bootCtx, c, stallTimeout, sc.awaitsLateNodes) {
				abort(timing.ErrStalled)
			}
		})
		return func() {
			endBoot()
			watch.Wait()
			if ctx.Err() == nil {
				sc.nodes = inspect(ctx, c, q.System)
			}
			if !hasServed.Load() && !sc.hasAcceptedWrite() {
				sc.tryPorts(ctx, c)
			}
		}
	}
}

// awaitsLateNodes reports whether only some nodes have responded. The port is then right, and the
// others may be idle for a good reason: a standby waits for a checkpoint of its primary.
func (sc *SystemCheck) awaitsLateNodes() bool {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	all := slices.Collect(maps.Values(sc.hasResponded))
	return slices.Contains(all, true) && slices.Contains(all, false)
}

// hasAcceptedWrite reports whether a put has succeeded, even if only during the boot.
func (sc *SystemCheck) hasAcceptedWrite() bool {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	return len(sc.writes) > 0
}

// NodesExited reports whether the boot failed after nodes had exited.
func (sc *SystemCheck) NodesExited() bool { return errors.Is(sc.Failure, harness.ErrNodesExited) }

func (sc *SystemCheck) observe(e exchange.Exchange) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	sc.hasResponded[e.Node] = sc.hasResponded[e.Node] || e.Answer != ""
	switch { // sc.reads and sc.writes are replaced from the history if the cluster boots
	case e.Operation == "status" && e.Meaning == "ok":
		sc.responses[e.Node] = withoutEchoedIDs(e.Request, e.Answer)
	case e.Operation == "get" && e.Answer != "":
		sc.reads[e.Node] = e.Err == nil
	case e.Operation == "put" && e.Err == nil:
		sc.writes[e.Node] = true
	}
	sc.advice = cmp.Or(adviceOn(e), sc.advice)
	sc.samples.add(e)
}

// WritePromises lists the promises that were checked, and those that cannot be checked with the
// reason.
func (sc *SystemCheck) WritePromises(w io.Writer) {
	if sc.Report == nil {
		return
	}
	var reasons []string
	unchecked := map[string][]string{} // by reason, the checkers
	fmt.Fprintln(w, "\npromises that were checked")
	for _, row := range sc.Report.Properties {
		if slices.Contains(outageCheckers, row.Checker) && sc.spec.Rights().CreatesNodes {
			row.Validity, row.Reason = check.NotObservable, "doctor only measures outages"
		}
		if row.Validity != check.NotObservable {
			fmt.Fprintln(w, terminal.Sanitize(fmt.Sprintf("  %-8s %s", row.Validity, row.Property)))
			continue
		}
		unchecked[row.Reason] = append(unchecked[row.Reason], row.Checker)
		if len(unchecked[row.Reason]) == 1 {
			reasons = append(reasons, row.Reason)
		}
	}
	fmt.Fprintln(w, "\npromises that this short run could not check")
	for _, reason := range reasons {
		checkers := unchecked[reason][0]
		if more := len(unchecked[reason]) - 1; more > 0 {
			checkers += fmt.Sprintf(" and %d more", more)
		}
		fmt.Fprintln(w, terminal.Sanitize("  "+checkers+": "+reason))
		couldTrace := sc.hasSystemFile && sc.spec.Rights().CreatesNodes && !sc.spec.Capabilities.Sharded
		if couldTrace && slices.Contains(unchecked[reason], "trace-elections") {
			fmt.Fprintln(w, "    make the nodes print the events that docs/reference/TRACE.md "+
				"describes, and add:  trace: true")
		}
	}
}
