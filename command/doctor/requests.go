package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/doctor/internal/survey"
	"github.com/raftcheck/raftcheck/command/doctor/internal/trial"
	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// maxClusters bounds the clusters that trials may use up.
const maxClusters = 24

// requestCheck is what doctor finds out about the store's own requests: those in the section "api"
// of the system file.
type requestCheck struct {
	diagnosis
	section *apidraft.Section
	// text is the file with the corrected drafts. In harmless, the writes that make the store fail are
	// comments too, so that doctor's further runs can measure. It is "" if such runs are impossible.
	text, harmless string
	logs           map[*trial.Harm]string // the directory of the cluster that a failure has hit
	survey         *survey.Result         // nil unless it was made
}

// onCluster starts a cluster of the system file with a text, and calls work with the nodes that
// serve. Unless that has succeeded, the Failure of the result says why.
func (opts Options) onCluster(ctx context.Context, env run.Env, text string,
	work func(context.Context, cluster.Cluster, harness.Clients, *api.Description, []sut.Node) error,
) (_ *SystemCheck, hasWorked bool) {
	cfg := opts.Config
	cfg.Workload, cfg.SystemSpec = api.Workload, text
	q, err := env.Request(run.Plan{Config: cfg})
	if err != nil {
		return &SystemCheck{Result: run.Result{Failure: err}}, false
	}
	insteadOfWork := func(ctx context.Context, c cluster.Cluster, clients harness.Clients) error {
		serving := slices.DeleteFunc(c.Nodes(),
			func(n sut.Node) bool { return !q.Capabilities.Kinds.Of(n.ID).Serves })
		awaitPort(ctx, clients, capability.Of(q.System).API, serving)
		err := work(ctx, c, clients, capability.Of(q.System).API, serving)
		hasWorked = err == nil
		return err
	}
	sc, phases := opts.runQuietly(ctx, q, run.Attendant{InsteadOfWork: insteadOfWork})
	if !hasWorked {
		writeLine(env.Stderr, "%s", strings.Join(phases, "\n"))
	}
	return sc, hasWorked
}

// awaitPort waits until the nodes take connections for requests. They may report their status on
// another port, which opens earlier.
func awaitPort(ctx context.Context, clients harness.Clients, d *api.Description, nodes []sut.Node) {
	const limit = 15 * time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	op := api.Request{Name: d.Reads[0].Name}.Op(api.Read)
	for _, n := range nodes {
		op.Type, op.Node = history.Invoke, string(n.ID)
		_ = wait.Until(ctx, wait.Interval, func() bool { // the requests will show what is wrong
			return !strings.Contains(clients.Do(ctx, op).Op.Error, syscall.ECONNREFUSED.Error())
		})
	}
}

// runQuietly is [Options.run], but returns the phases of the run in place of showing them.
func (opts Options) runQuietly(
	ctx context.Context, q run.Request, a run.Attendant,
) (_ *SystemCheck, phases []string) {
	display := opts.Watch
	opts.Watch = func(limit time.Duration) (run.Watch, func()) {
		watch, stop := display(limit)
		return func(e run.Event) {
			if e.Message != "" {
				phases = append(phases, e.Message)
			} else {
				watch(e)
			}
		}, stop
	}
	sc := opts.run(ctx, q, a)
	return sc, phases
}

// checkRequests tries the requests, corrects their drafts, and surveys the responses. If a cluster
// cannot be used, it also returns the check of that run.
func (opts Options) checkRequests(
	ctx context.Context, env run.Env, system capability.Set,
) (rc *requestCheck, failed *SystemCheck) {
	original := strings.ReplaceAll(opts.Config.SystemSpec, "\r\n", "\n")
	rc = &requestCheck{text: original, logs: map[*trial.Harm]string{}}
	var err error
	if rc.section, err = apidraft.Open(opts.Config.System, original, system.API); err != nil {
		rc.addQuestion("doctor corrects no request, since it cannot read api.drafted_from: %v", err)
	}
	writeLine(env.Stderr, "trying %s", phrase.Count(len(rc.section.Requests), "request"))
	trials := trial.New(rc.section)
	for n, isDone := 0, false; !isDone && n < maxClusters; n++ {
		known := len(trials.Harms)
		sc, ok := opts.onCluster(ctx, env, rc.section.TrialText(), func(ctx context.Context,
			c cluster.Cluster, clients harness.Clients, _ *api.Description, nodes []sut.Node) error {
			isDone = trials.Continue(ctx, c, clients, nodes)
			return ctx.Err()
		})
		if !ok {
			return rc, sc
		}
		if n := len(trials.Harms); n > known && trials.Harms[n-1].IsFailure {
			rc.logs[trials.Harms[n-1]] = sc.Dir
		} else {
			campaign.RemoveRun(sc.Result)
		}
	}
	if !trials.IsComplete {
		rc.addProblem("the clusters broke too often to try all requests; make those a comment that " +
			"may disturb them, and use a machine that is not busy")
	}
	trials.Conclude()
	if text := rc.section.Text(); opts.load(env, text) == nil {
		rc.text = text
	} else {
		rc.addProblem("too few requests work to correct the others; the page has the responses. If " +
			"the store needs a login, add it under headers or init")
	}
	if rc.reportHarms(ctx, env, opts, trials); rc.harmless == "" {
		return rc, nil
	}
	writeLine(env.Stderr, "comparing the responses of the nodes")
	sc, ok := opts.onCluster(ctx, env, rc.harmless, func(ctx context.Context, c cluster.Cluster,
		clients harness.Clients, d *api.Description, nodes []sut.Node) (err error) {
		if rc.survey, err = survey.Run(ctx, c, clients, d, nodes); err == nil {
			rc.readSurvey(d, system)
		}
		return err
	})
	if !ok {
		return rc, sc
	}
	campaign.RemoveRun(sc.Result)
	return rc, nil
}

// load returns the error of a system file with a text, if any.
func (opts Options) load(env run.Env, text string) error {
	opts.Config.SystemSpec = text
	_, err := env.Request(run.Plan{Config: opts.Config})
	return err
}

// reportHarms reports what requests have done to clusters, and sets rc.harmless.
func (rc *requestCheck) reportHarms(
	ctx context.Context, env run.Env, opts Options, trials *trial.Trials,
) {
	var failing []*apidraft.Request
	mayGoOn := true
	for _, h := range trials.Harms {
		switch {
		case h.Cause == nil && !h.IsFailure:
			rc.addFact("requests", "once, for no reason that recurred: %s", h.What)
			continue
		case h.IsFailure:
			rc.reportFailure(ctx, env, opts, h, trials.Story(h))
		case h.Cause.IsFixed:
			rc.addProblem("after %s, %s; make that request a comment", h.Cause.Name, h.What)
		}
		if h.Cause != nil && h.Cause.WhyNot == "" {
			failing, mayGoOn = append(failing, h.Cause), mayGoOn && !h.Cause.IsFixed
		}
	}
	rc.noteResults(failing)
	rc.harmless = rc.text
	for _, r := range failing {
		r.WhyNot = "the store fails after it"
		rc.harmless = rc.section.Text()
	}
	if !mayGoOn || opts.load(env, rc.harmless) != nil {
		rc.harmless = ""
	}
}

// reportFailure sends the writes that have made the store fail once more, as a run to replay.
func (rc *requestCheck) reportFailure(
	ctx context.Context, env run.Env, opts Options, h *trial.Harm, writes []api.Step,
) {
	when := "during the trials"
	if h.Cause != nil {
		when = "after " + h.Cause.Name
	}
	if n := len(writes); h.Cause != nil && !h.Cause.IsRead && n > 0 {
		when = fmt.Sprintf("after %.150s", api.Request{Name: writes[n-1].Send, Args: writes[n-1].With})
	}
	var steps []nemesis.Step
	for i := range writes {
		steps = append(steps, nemesis.Step{At: time.Duration(i), Client: &writes[i]})
	}
	opts.Config.SystemSpec = rc.text
	if q, err := env.Request(run.StoryPlan(opts.Config, story.Of(steps))); err == nil {
		q.EndsEarlyFor = crashes()
		if sc, _ := opts.runQuietly(ctx, q, run.Attendant{}); sc.Outcome() == failure.Invalid {
			rc.addFinding("%s: %.200s\n  raftcheck replay %s", when, sc.Report.Headline,
				shell.Quote(sc.Dir))
			return
		}
	}
	note := rc.addQuestion // a node that hung once may have lacked CPU time
	if h.IsCrash || h.Cause != nil {
		note = rc.addFinding
	}
	note("%s, %s, though not in a run with the same writes; the logs are in %s\n"+
		"  raftcheck explore --system %s", when, h.What, rc.logs[h], shell.Quote(opts.Config.System))
}

// noteResults notes which requests work, and what the trials have changed in the drafts.
func (rc *requestCheck) noteResults(failing []*apidraft.Request) {
	all, working := map[bool]int{}, map[bool]int{} // by whether they are reads
	for _, r := range rc.section.Requests {
		if change := rc.section.ChangeOf(r); change != "" {
			rc.changes.add(change, r.Name)
		}
		switch {
		case r.WhyNot != "":
			continue
		case slices.Contains(failing, r): // a finding names it
		case r.Accepted != nil:
			working[r.IsRead]++
		default:
			rc.questions.add("the store accepted none; see the refusals on the page, and edit the lines "+
				"or make them comments", r.Name)
		}
		all[r.IsRead]++
	}
	rc.addFact("requests", "%d of %s and %d of %s succeeded", working[false],
		phrase.Count(all[false], "write"), working[true], phrase.Count(all[true], "read"))
	if 2*(working[false]+len(failing)) < all[false] {
		rc.addProblem("most writes never succeeded, so a test would show little; correct their lines")
	}
}
