package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/exchange"
	"github.com/raftcheck/raftcheck/internal/faultname"
	"github.com/raftcheck/raftcheck/nemesis"
)

// AdminFaults returns the faults that a system supports and that send it requests other than those
// of clients. A trial includes them, so that these requests are shown too.
func AdminFaults(s sut.System) (names []string) {
	for _, name := range []string{faultname.Maintenance, faultname.MembershipTransfer,
		faultname.MembershipAdd} {
		if f, err := nemesis.Configure(name, nil); err == nil && nemesis.Suits(f, s) == nil {
			names = append(names, name)
		}
	}
	return names
}

// Trial is a short run of a system, with samples of its requests.
type Trial struct {
	run.Result
	isFile bool // the system is described by a file
	spec   run.Spec
	nodes  []node // at the end of the run, if isFile

	mu sync.Mutex // guards the fields below
	// statuses has, by node, the latest answer to status.
	statuses map[string]string
	// samples has, by operation, the latest exchange for each way in which an answer was understood.
	samples map[string]map[understanding]exchange.Exchange
	// advice is the latest result of [adviceOn] that was not empty.
	advice string
}

// understanding is how an answer was understood.
type understanding struct {
	rule, meaning            string
	answered, templateFailed bool
}

// Try makes a run, samples the requests that the system sends to its nodes, and looks at the nodes
// of a system file. Unless patience is 0, it ends a boot in which the nodes idle for that long.
func Try(ctx context.Context, q run.Request, patience time.Duration) *Trial {
	t := &Trial{isFile: q.Config.SystemSpec != "", spec: q.Spec, statuses: map[string]string{},
		samples: map[string]map[understanding]exchange.Exchange{}}
	running, giveUp := context.WithCancel(ctx)
	defer giveUp()
	booting, endBoot := context.WithCancel(ctx)
	defer endBoot()
	progress := q.Watch.Progress
	q.Watch.Progress = func(p harness.Progress) {
		if endBoot(); progress != nil {
			progress(p)
		}
	}
	if t.isFile {
		q.Inspect = func(c cluster.Cluster, runtime string) func() {
			var watch sync.WaitGroup
			watch.Go(func() {
				if patience > 0 && awaitStall(booting, c, patience) {
					giveUp()
				}
			})
			return func() {
				endBoot()
				if watch.Wait(); ctx.Err() == nil {
					t.nodes = inspect(ctx, c, q.System, runtime == "docker")
				}
			}
		}
	}
	t.Result = run.Do(exchange.WithObserver(running, t.observe), q)
	if running.Err() != nil && ctx.Err() == nil {
		t.Interrupted, t.Failure = false, hint.Add(
			fmt.Errorf("the nodes were idle for %v and served no requests", patience),
			strings.TrimSuffix("correct the file, or wait longer with --boot-limit 5m; "+
				hint.Of(t.Failure), "; "))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	findStoreIDs(t.nodes, t.Dir, t.statuses)
	return t
}

func (t *Trial) observe(e exchange.Exchange) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e.Operation == "status" && e.Meaning == "ok" {
		t.statuses[e.Node] = e.Answer
	}
	t.advice = cmp.Or(adviceOn(e), t.advice)
	if t.samples[e.Operation] == nil {
		t.samples[e.Operation] = map[understanding]exchange.Exchange{}
	}
	way := understanding{e.Rule, e.Meaning, e.Answer != "", e.FailedTemplate != ""}
	t.samples[e.Operation][way] = e
}

// WriteRequests shows each request once for each way in which its answers were understood. Requests
// without a response are shown only for an operation that never got one, since nodes that are still
// starting do not answer.
func (t *Trial) WriteRequests(w io.Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.samples) == 0 {
		fmt.Fprintln(w, "no requests were recorded; doctor can show only the requests of a system file")
	}
	for _, operation := range slices.Sorted(maps.Keys(t.samples)) {
		samples := t.samples[operation]
		ways := slices.SortedFunc(maps.Keys(samples), func(a, b understanding) int {
			return cmp.Or(cmp.Compare(a.rule, b.rule), cmp.Compare(a.meaning, b.meaning))
		})
		if slices.ContainsFunc(ways, func(u understanding) bool { return u.answered }) {
			ways = slices.DeleteFunc(ways, func(u understanding) bool { return !u.answered })
		}
		for _, way := range ways {
			writeExchange(w, samples[way])
		}
	}
}

func writeExchange(w io.Writer, e exchange.Exchange) {
	const width = 300
	line := func(label, text string) {
		if text != "" {
			text = terminal.Clip(strings.Join(strings.Fields(text), " "), width)
			fmt.Fprintln(w, terminal.Sanitize(fmt.Sprintf("  %-8s %s", label, text)))
		}
	}
	fmt.Fprintln(w, terminal.Sanitize(e.Operation+" on "+e.Node))
	line("request", e.Request)
	line("response", e.Answer)
	if e.FailedTemplate != "" {
		line("skipped", "a rule whose template failed: "+e.FailedTemplate)
	}
	switch {
	case e.Rule != "":
		line("means", e.Meaning+", by the rule at "+e.Rule)
	case e.FailedTemplate != "":
		line("means", e.Meaning+", since no other rule applies")
	case e.Err != nil:
		line("means", e.Meaning+": "+e.Err.Error())
	default:
		line("means", e.Meaning)
	}
}

// WritePromises lists the promises that were checked, and those that cannot be checked with the
// reason.
func (t *Trial) WritePromises(w io.Writer) {
	if t.Report == nil {
		return
	}
	var reasons []string
	unseen := map[string][]string{} // by reason, the checkers
	fmt.Fprintln(w, "\npromises that were checked")
	for _, row := range t.Report.Properties {
		if row.Validity != check.NotObservable {
			fmt.Fprintln(w, terminal.Sanitize(fmt.Sprintf("  %-8s %s", row.Validity, row.Property)))
			continue
		}
		if unseen[row.Reason] = append(unseen[row.Reason], row.Checker); len(unseen[row.Reason]) == 1 {
			reasons = append(reasons, row.Reason)
		}
	}
	fmt.Fprintln(w, "\npromises that this short run could not check")
	for _, reason := range reasons {
		who := unseen[reason][0]
		if more := len(unseen[reason]) - 1; more > 0 {
			who += fmt.Sprintf(" and %d more", more)
		}
		fmt.Fprintln(w, terminal.Sanitize("  "+who+": "+reason))
		for _, checker := range unseen[reason] {
			if remedy := remedies[checker]; remedy != "" && t.isFile {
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
