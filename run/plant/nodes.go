package plant

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// The controls that act on nodes.
const (
	MissingFsync = "missing-fsync"
	Crash        = "crash"
	Outage       = "outage"
)

// IncidentFile is the file of a run that has its [Incident].
const IncidentFile = "planted-incident.json"

// Incident is what a control did to the nodes.
type Incident struct {
	// Nodes are the nodes that the control affected; empty if the run ended before the incident.
	Nodes []sut.NodeID `json:"nodes"`
	// From is when the incident began. To is when an outage ended, or when the power failure began.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns,omitempty"`
	// Writes and Syncs count the calls to all disks between From and the power failure.
	Writes uint64 `json:"writes,omitempty"`
	Syncs  uint64 `json:"syncs,omitempty"`
}

// incidentMargin is how long clients work before and after a crash or an outage.
const incidentMargin = 1500 * time.Millisecond

// longestOutage bounds the outage of a store that declares a very long election timeout.
const longestOutage = 2 * time.Minute

// Run is [harness.Run], but also plants the control of cfg if that acts on nodes. It then passes
// the [Incident] to save. The history records no fault for the incident, so the checkers exempt
// none of its effects.
func Run(
	ctx context.Context, cfg config.Config, test *harness.Test, save func(file string, v any) error,
) (*harness.Outcome, error) {
	if cfg.Control != MissingFsync && cfg.Control != Crash && cfg.Control != Outage {
		return harness.Run(ctx, test)
	}
	p := &nodePlanter{control: cfg.Control, seed: cfg.Seed, test: test}
	wrappedTest := *test
	wrappedTest.Timing = p.timing
	wrappedTest.Spec.Disk = test.Spec.Disk || cfg.Control == MissingFsync
	wrappedTest.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (harness.Clients, error) {
		p.cluster, p.now = c, now
		return test.Clients(ctx, c, now)
	}
	plantCtx, cancel := context.WithCancel(ctx)
	wrappedTest.Begin = func(nodes []sut.Node) (harness.Recorder, error) {
		rec, err := test.Begin(nodes)
		if err != nil {
			return nil, err
		}
		return p.begin(plantCtx, rec)
	}
	outcome, err := harness.Run(ctx, &wrappedTest)
	cancel()
	p.background.Wait()
	return outcome, errors.Join(err, p.err, save(IncidentFile, p.incident))
}

// nodePlanter plants one incident.
type nodePlanter struct {
	control string
	seed    uint64
	test    *harness.Test
	cluster cluster.Cluster
	now     func() time.Duration

	background sync.WaitGroup // its goroutine owns the fields below while it runs
	incident   Incident
	err        error
}

// begin is called when the cluster has booted, and returns the recorder of the run.
func (p *nodePlanter) begin(ctx context.Context, rec harness.Recorder) (harness.Recorder, error) {
	inject := p.crash
	switch p.control {
	case MissingFsync:
		return p.ignoreSyncs(ctx, rec)
	case Outage:
		inject = p.suspend
	}
	p.background.Go(func() {
		wait.Sleep(ctx, incidentMargin)
		if ctx.Err() != nil {
			return
		}
		p.incident.From = p.now()
		if err := inject(ctx); err != nil && ctx.Err() == nil {
			p.err = fmt.Errorf("plant the %s: %w", p.control, err)
		}
	})
	return rec, nil
}

// timing returns the times of the run, in which clients work until after the incident.
func (p *nodePlanter) timing() timing.Timing {
	t := p.test.Timing()
	extra := max(WorkFor(p.control, p.test.Spec.System)-t.Work, 0)
	t.Work, t.Deadline = t.Work+extra, t.Deadline+extra
	return t
}

// WorkFor returns how long clients must work to see the whole incident of a control.
func WorkFor(control string, s sut.System) time.Duration {
	if control == Outage {
		return 2*incidentMargin + outageLength(s)
	}
	return 2*incidentMargin + time.Second // for the kill
}

// outageLength returns a time that clearly exceeds the default limit of outages for this store. It
// ignores the user's limit, because the control must reveal a limit that is too lax.
func outageLength(s sut.System) time.Duration {
	auto := timing.Limit{Value: config.Default().AvailabilityLimit, Auto: true}
	limit := max(auto.Value, auto.For(capability.Of(s).ElectionTimeout))
	return min(limit*7/5, longestOutage)
}

// crash kills the node that the seed chooses.
func (p *nodePlanter) crash(ctx context.Context) error {
	nodes := p.cluster.Nodes()
	id := nodes[p.seed%uint64(len(nodes))].ID
	host, ok := p.cluster.Host(id).(cluster.ManagedHost)
	if !ok {
		return errors.ErrUnsupported
	}
	if state, err := p.cluster.Host(id).State(ctx); err != nil || state == cluster.Gone {
		return err // a node that crashed by itself must not count as planted
	}
	if err := host.Crash(ctx); err != nil {
		return err
	}
	p.incident.Nodes = []sut.NodeID{id}
	return nil
}

// suspend stops all nodes for the length of an outage.
func (p *nodePlanter) suspend(ctx context.Context) (err error) {
	for _, n := range p.cluster.Nodes() {
		err = errors.Join(err, p.cluster.Host(n.ID).Signal(ctx, cluster.Stop))
		p.incident.Nodes = append(p.incident.Nodes, n.ID)
	}
	if err == nil {
		wait.Sleep(ctx, outageLength(p.test.Spec.System))
	}
	p.incident.To = p.now()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timing.Cleanup)
	defer cancel()
	for _, id := range p.incident.Nodes {
		err = errors.Join(err, p.cluster.Host(id).Signal(ctx, cluster.Cont))
	}
	return err
}

// ignoreSyncs makes all disks ignore fsync from now on. The recorder that it returns counts the
// calls to the disks when the first fault begins, which is the power failure.
func (p *nodePlanter) ignoreSyncs(
	ctx context.Context, rec harness.Recorder,
) (harness.Recorder, error) {
	p.incident.From = p.now()
	before, err := p.sumOfDisks(func(disk cluster.Pod) (cluster.DiskCounts, error) {
		return disk.BreakDisk(ctx, wire.DiskFaults{IgnoresSync: true})
	})
	if err != nil {
		return nil, fmt.Errorf("make the disks ignore fsync: %w", err)
	}
	return faultRecorder{rec, sync.OnceFunc(func() {
		p.incident.To = p.now()
		after, err := p.sumOfDisks(func(disk cluster.Pod) (cluster.DiskCounts, error) {
			return disk.DiskCounts(ctx)
		})
		if ctx.Err() != nil {
			return
		}
		p.err = err
		if err != nil {
			return
		}
		p.incident.Writes, p.incident.Syncs = after.Writes-before.Writes, after.Syncs-before.Syncs
		for _, n := range p.nodesWithData() {
			p.incident.Nodes = append(p.incident.Nodes, n.ID)
		}
	})}, nil
}

// nodesWithData returns the nodes that have a data directory, which a gateway may lack.
func (p *nodePlanter) nodesWithData() []sut.Node {
	all := p.cluster.Nodes()
	return slices.DeleteFunc(slices.Clone(all), func(n sut.Node) bool {
		return p.test.Spec.System.Command(n, all).DataDir == ""
	})
}

// sumOfDisks calls do for each disk, and adds up the writes and the syncs.
func (p *nodePlanter) sumOfDisks(
	do func(cluster.Pod) (cluster.DiskCounts, error),
) (sum cluster.DiskCounts, _ error) {
	for _, n := range p.nodesWithData() {
		disk, ok := p.cluster.Host(n.ID).(cluster.Pod)
		if !ok {
			return sum, errors.ErrUnsupported
		}
		counts, err := do(disk)
		if err != nil {
			return sum, err
		}
		sum.Writes, sum.Syncs = sum.Writes+counts.Writes, sum.Syncs+counts.Syncs
	}
	return sum, nil
}

// faultRecorder is a recorder that calls onFault before each operation of the nemesis.
type faultRecorder struct {
	harness.Recorder
	onFault func()
}

func (r faultRecorder) Append(op history.Op) error {
	if op.Process == history.Nemesis {
		r.onFault()
	}
	return r.Recorder.Append(op)
}
