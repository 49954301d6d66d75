package run

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Prepared is a run that has its directory, its builds and its plan. It is the side of the run that
// stays in the process of the command.
type Prepared struct {
	// Order is for [Record], whose events must be passed to [Prepared.Receive].
	Order Order

	q Request
	narrator
	dir     *store.Run
	logFile *os.File
	inputs  []runfacts.Input
	phases  []timing.Phase

	ending Ending
	ended  chan struct{} // closed when Record has sent the ending
}

// Prepare creates the directory of a run, builds the programs or images of its nodes, and generates
// its plan from the faults that the machine supports. The caller closes the result. After an error
// the directory is gone.
func Prepare(ctx context.Context, q Request) (*Prepared, error) {
	began := time.Now()
	q.MustServe = q.MustServe && q.Rights().CreatesNodes // a running cluster may be unreachable
	p := &Prepared{q: q, ended: make(chan struct{}),
		ending: Ending{Err: saveError(errors.New("the recording of the run did not come to its end"))}}
	p.narrator = newNarrator(&q.Spec, q.LogLevel, p.Receive)
	stopwatch, stop := p.newStopwatch()
	defer stop()
	stopwatch.Begin("prepare")
	if err := p.createDir(began); err != nil {
		return nil, err
	}
	p.watch(Event{Dir: p.dir.Dir()})
	err := p.checkEarlierFaults(ctx)
	if err == nil {
		err = p.secrets.redactError(p.makeOrder(ctx))
	}
	if err != nil {
		p.discardDir()
		p.Close()
		return nil, err
	}
	p.phases, p.Order.Elapsed = stopwatch.Phases(), time.Since(began)
	return p, nil
}

// Receive takes an event of the run, and passes it on to [Request.Watch] if it is about progress.
// Calls may overlap.
func (p *Prepared) Receive(e Event) {
	switch {
	case e.LogRecord != "":
		_, _ = p.logFile.WriteString(e.LogRecord) // the run does not depend on its log
	case e.Secret != "":
		p.secrets.learned.Add(e.Secret)
	case e.Ending != nil:
		p.ending = *e.Ending
		close(p.ended)
	default:
		p.q.Watch.send(e)
	}
}

// Close releases the directory of the run.
func (p *Prepared) Close() {
	_ = p.logFile.Close()   // at worst the end of the log is missing
	if p.ending.IsRemoved { // otherwise the nodes' logs may still grow
		_ = runsdir.Seal(p.dir.Dir()) // the run is complete without it
	}
	_ = p.dir.Close() // it writes nothing
}

// createDir creates the directory of the run, and opens the log in it.
func (p *Prepared) createDir(began time.Time) (err error) {
	cfg := p.q.Config
	if p.dir, err = store.Create(cfg.Store, store.NewID(began, cfg.Workload, cfg.Seed)); err != nil {
		return err
	}
	// Hide only the default directory from git. A user who chose another directory may want to commit
	// or publish its runs.
	if top, _, _ := strings.Cut(filepath.ToSlash(cfg.Store), "/"); top == config.Default().Store {
		_ = runsdir.HideResults(top) // the run does not depend on it
	}
	p.logFile, err = p.dir.Append(store.LogFile)
	err = errors.Join(err, p.dir.Hold(), p.dir.WriteJSON(jobFile, ciTestIDOf(cfg, began)))
	if err != nil {
		return errors.Join(err, p.dir.Close())
	}
	return nil
}

// discardDir removes the directory of a run that did not start, and reports whether it could.
func (p *Prepared) discardDir() bool {
	err := p.dir.Discard()
	if err != nil {
		p.log.Warn("remove the run that did not start", "error", err)
	}
	return err == nil
}

// makeOrder prepares the nodes and the plan, and sets p.Order.
func (p *Prepared) makeOrder(ctx context.Context) error {
	q := &p.q
	p.say("run %s, seed %d", p.dir.ID(), q.Config.Seed)
	for _, text := range q.catalog.AdapterWarnings(q.System) {
		p.log.Warn(text)
	}
	nodes, err := q.provisionNodes(ctx, p.narrator)
	if err != nil {
		return err
	}
	defer nodes.Close()
	if nodes.RemoteCPUs > 0 {
		p.watch(Event{RemoteCPUs: nodes.RemoteCPUs})
	}
	if err := checkDigests(q.Digests, nodes.Builds); err != nil {
		return err
	}
	if q.Identify {
		if p.inputs, err = q.identifyInputs(ctx, nodes); err != nil {
			return err
		}
	}
	p.referToSuppliedPlan()
	q.announceNoFaults(p.narrator)
	dropped, err := q.GeneratePlan(q.missingCapabilities(nodes))
	if err != nil {
		return err
	}
	q.announceDropped(p.narrator, dropped)
	// Mark the runs directory as results, so that it never counts as source code, even if it is empty.
	_ = runsdir.Claim(q.Config.Store)
	p.Order = Order{Spec: q.Spec, Known: q.Known, Options: q.Options, Dir: p.dir.Dir(), Nodes: nodes,
		HasStarted: q.Machine.HasStarted(q.System, nodes)}
	p.Order.Proofs, p.Order.Lag = q.Proofs.All()
	p.Order.Setup, err = SetupDigest(q.Config, q.System)
	return err
}

// referToSuppliedPlan points the settings at the saved plan file if the caller supplied the plan,
// as replay does. Otherwise the command that repeats the run would generate a different plan.
func (p *Prepared) referToSuppliedPlan() {
	s := &p.q.Spec
	isSupplied := s.Schedule != nil && s.Config.Plan == "" && !s.HasExternalFaults()
	if !isSupplied {
		return
	}
	if len(s.Schedule.Steps) == 0 {
		s.Config.Faults = []string{"none"}
	} else {
		s.Config.Plan = p.dir.Path(store.ScheduleFile)
	}
}
