package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// AdminFaults returns the faults that a system supports and that send it requests other than those
// of clients. A [SystemCheck] includes them, so that these requests are shown too.
func AdminFaults(s sut.System) (names []string) {
	if attachspec.Of(s) != nil { // doctor does not disturb a running cluster
		return nil
	}
	for _, name := range []string{faultname.Maintenance, faultname.MembershipTransfer,
		faultname.MembershipAdd} {
		if f, err := nemesis.Configure(name, nil); err == nil && nemesis.Suits(f, s) == nil {
			names = append(names, name)
		}
	}
	return names
}

// SystemCheck is a short run of a system, with samples of its requests.
type SystemCheck struct {
	run.Result
	hasSystemFile bool // the system is described by a file
	spec          run.Spec
	nodes         []node // at the end of the run, if hasSystemFile

	mu sync.Mutex // guards the fields below
	// statuses has, by node, the latest response to status.
	statuses map[string]string
	samples  samples
	// advice is the latest result of [adviceOn] that was not empty.
	advice string
}

// CheckSystem makes a run, samples the requests that the system sends to its nodes, and, for a
// system file, inspects the nodes. Unless stallTimeout is 0, it aborts a boot in which the nodes
// idle for that long.
func CheckSystem(ctx context.Context, q run.Request, stallTimeout time.Duration) *SystemCheck {
	sc := &SystemCheck{hasSystemFile: q.Config.SystemSpec != "", spec: q.Spec,
		statuses: map[string]string{}}
	runCtx, abortRun := context.WithCancelCause(ctx)
	defer abortRun(nil)
	bootCtx, endBoot := context.WithCancel(ctx)
	defer endBoot()
	progress := q.Watch.Progress
	q.Watch.Progress = func(p harness.Progress) {
		endBoot() // progress is reported only after the boot
		if progress != nil {
			progress(p)
		}
	}
	if sc.hasSystemFile && !q.Attaches() {
		q.Inspect = func(c cluster.Cluster, runtime string) func() {
			var watch sync.WaitGroup
			watch.Go(func() {
				if stallTimeout > 0 && awaitStall(bootCtx, c, stallTimeout) {
					abortRun(timing.ErrStalled)
				}
			})
			return func() {
				endBoot()
				watch.Wait()
				if ctx.Err() == nil {
					sc.nodes = inspect(ctx, c, q.System, runtime == "docker")
				}
			}
		}
	}
	sc.Result = run.Do(exchange.WithObserver(runCtx, sc.observe), q)
	if timing.IsStalled(runCtx) && sc.Failure != nil {
		sc.Failure = exit.WithHint(sc.Failure, strings.TrimSuffix(
			"if the store only needs more time, pass --boot-limit 5m; "+exit.HintOf(sc.Failure), "; "))
	}
	sc.mu.Lock()
	defer sc.mu.Unlock()
	findStoreIDs(sc.nodes, sc.Dir, sc.statuses)
	return sc
}

// NodesExited reports whether the boot failed after nodes had exited.
func (sc *SystemCheck) NodesExited() bool {
	var exits interface{ NodesExited() }
	return errors.As(sc.Failure, &exits)
}

func (sc *SystemCheck) observe(e exchange.Exchange) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if e.Operation == "status" && e.Meaning == "ok" {
		sc.statuses[e.Node] = withoutEchoedIDs(e.Request, e.Answer)
	}
	sc.advice = cmp.Or(adviceOn(e), sc.advice)
	sc.samples.add(e)
}

// WriteRequests shows samples of the requests, with their responses.
func (sc *SystemCheck) WriteRequests(w io.Writer) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if len(sc.samples.latest) == 0 && !sc.hasSystemFile {
		fmt.Fprintln(w, "no requests were recorded; doctor can show only the requests of a system file")
	}
	sc.samples.write(w)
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
		for _, checker := range unchecked[reason] {
			if remedy := remedies[checker]; remedy != "" && sc.hasSystemFile &&
				(checker != "trace-elections" || !sc.spec.Attaches()) {
				fmt.Fprintln(w, "    "+remedy)
			}
		}
	}
}

// remedies maps each checker to the addition to a system file that enables it.
var remedies = map[string]string{
	"one-leader-per-term": `status needs a role and a term, as in  role: "{{.JSON.role}}"  and  ` +
		`term: "{{.JSON.term}}"`,
	"replicas-agree": `status needs an index and a digest, as in  ` +
		`applied: "{{.JSON.applied}}"  and  digest: "{{.JSON.digest}}"`,
	"trace-elections": "make the nodes print the events that docs/TRACE.md describes, and add:  " +
		"trace: true",
}
