package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/executable"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/provision"
)

// MissingCapabilities maps a capability to the reason why a machine lacks it. An empty reason means
// that the capability is not missing.
type MissingCapabilities map[string]string

// whyUnsupported returns "capability: reason" for the first capability that f needs and the machine
// lacks, or "" if the machine supports f.
func (m MissingCapabilities) whyUnsupported(f nemesis.Fault) string {
	for _, need := range nemesis.Needs(f) {
		if m[need] != "" {
			return need + ": " + m[need]
		}
	}
	return ""
}

// DroppedFaults describes the kinds of fault that belong to the requested groups, but were left out
// of the plan.
type DroppedFaults struct {
	Unsupported map[string][]string // fault names, by the missing capability and its reason
	NoTime      int                 // the number of kinds for which the run had no time
}

// Sentences says which faults the machine does not support, and why.
func (d *DroppedFaults) Sentences() (all []string) {
	for _, why := range slices.Sorted(maps.Keys(d.Unsupported)) {
		all = append(all, fmt.Sprintf("skipped faults that this machine does not support: %s (%s)",
			strings.Join(d.Unsupported[why], ", "), why))
	}
	return all
}

// Drops reports whether f is left out of the plan because the machine does not support it, and if
// so, records f in d. A fault that the settings name explicitly is never dropped.
func (s *Spec) Drops(f nemesis.Fault, missing MissingCapabilities, d *DroppedFaults) bool {
	why := missing.whyUnsupported(f)
	if why == "" || s.isNamed(f) {
		return false
	}
	if d.Unsupported == nil {
		d.Unsupported = map[string][]string{}
	}
	if !slices.Contains(d.Unsupported[why], f.Name()) {
		d.Unsupported[why] = append(d.Unsupported[why], f.Name())
	}
	return true
}

// GeneratePlan generates s.Schedule from the seed, unless s has one. The plan contains every
// fault that the settings name explicitly. Faults that were requested only through a group are
// dropped if the machine does not support them. If the run is too short for the remaining faults,
// the seed chooses as many as fit.
func (s *Spec) GeneratePlan(missing MissingCapabilities) (dropped DroppedFaults, err error) {
	if s.Schedule != nil {
		return dropped, nil
	}
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults),
		func(f nemesis.Fault) bool { return s.Drops(f, missing, &dropped) })
	supportedCount := len(s.Faults)
	if s.slowElections {
		if err := s.fitFailovers(); err != nil {
			return dropped, err
		}
	}
	constraintErr := s.planConstraints(s.Faults).Check()
	if tooShortErr, ok := errors.AsType[*nemesis.TooShortError](constraintErr); ok {
		s.Faults = s.topFaults(tooShortErr.Fit)
	}
	dropped.NoTime = supportedCount - len(s.Faults)
	cfg := &s.Config
	plan, err := nemesis.Plan(s.planConstraints(s.Faults), newRand(cfg.Seed, "faults"))
	if err != nil {
		return dropped, err
	}
	rng := newRand(cfg.Seed, "events")
	if cfg.Event != "" {
		plan = plan.On([]string{cfg.Event}, cfg.OnEvents, rng)
	} else {
		plan = plan.OnEvents(cfg.OnEvents, s.System, rng)
	}
	s.addCheckpoints(&plan)
	s.Schedule = &plan
	var names []string
	for _, f := range s.Faults {
		names = append(names, nemesis.Spec(f))
		if !s.isNamed(f) {
			s.groupFaults = append(s.groupFaults, f.Name())
		}
	}
	cfg.Faults = names // replaces the groups, whose members may change in a later release
	if len(s.Faults) == 0 {
		cfg.Faults = []string{"none"}
	}
	return dropped, nil
}

// dropFaultsWithWrongTarget drops the faults of a group that do not apply to the group's target,
// such as the disk faults of "default:target=one-gateway". If that would leave no fault, it drops
// nothing, so that validation reports the error.
func (s *Spec) dropFaultsWithWrongTarget() {
	applicableFaults := slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		err := s.planConstraints([]nemesis.Fault{f}).Check()
		return !s.isNamed(f) && errors.Is(err, nemesis.ErrWrongKind)
	})
	if len(applicableFaults) > 0 {
		s.Faults = applicableFaults
	}
}

// planConstraints returns the planner's input for a plan with these faults.
func (s *Spec) planConstraints(faults []nemesis.Fault) nemesis.Wishes {
	cfg := s.Config
	return nemesis.Wishes{
		Faults: faults, Nodes: cfg.Nodes, TimeLimit: cfg.TimeLimit, Quiet: cfg.Quiet,
		Interval: cfg.FaultInterval, Duration: cfg.FaultDuration, Long: cfg.LongFault,
		Overlap: cfg.Overlap, KeepMajority: cfg.KeepMajority,
		Leaderless: s.Capabilities.Leaderless, System: s.System,
	}
}

// topFaults returns the n most important faults of s.Faults, and at least one. Faults that the
// settings name explicitly come first, and are all returned even if there are more than n. Next
// come the failover faults of a store that elects slowly, then the essential faults of the default
// group, then the rest. The seed breaks ties.
func (s *Spec) topFaults(n int) (chosen []nemesis.Fault) {
	rank := func(i int) int {
		switch f := s.Faults[i]; {
		case s.isNamed(f):
			return 0
		case s.isPreferredFailover(f):
			return 1
		case nemesis.IsEssential(f) && isNamed(s.Config.Faults, DefaultFaults):
			return 2
		}
		return 3
	}
	order := newRand(s.Config.Seed, "kinds").Perm(len(s.Faults))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(rank(a), rank(b)) })
	for i, f := range s.Faults {
		if rank(i) == 0 || slices.Index(order, i) < max(n, 1) {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

// newRand returns a random generator for one purpose. Each purpose has its own stream, so that
// using more numbers for one purpose does not change the choices for another.
func newRand(seed uint64, purpose string) *rand.Rand {
	var h uint64 = 14695981039346656037 // FNV-1a, which is the same everywhere
	for _, b := range []byte(purpose) {
		h = (h ^ uint64(b)) * 1099511628211
	}
	return rand.New(rand.NewPCG(seed, h))
}

// provisionNodes prepares the runtime, and the programs or images of the nodes.
func (q *Request) provisionNodes(ctx context.Context, n narrator) (*provision.Ready, error) {
	c := &q.Config
	if q.InMemory() {
		ready := &provision.Ready{Runtime: c.Runtime, Image: c.Image, UpgradeImage: c.UpgradeTo}
		for _, src := range []sut.Source{{Binary: c.Binary, Image: c.Image}, {Image: c.UpgradeTo}} {
			if b, err := provision.FindBuild(ctx, src, c.Runtime); src != (sut.Source{}) && err == nil {
				ready.Builds = append(ready.Builds, b)
			}
		}
		return ready, nil
	}
	if c.Runtime == "" {
		var why error
		if c.Runtime, why = provision.ChooseRuntime(ctx, q.Machine, n.log); why != nil {
			n.say("%s: the nodes run in Linux namespaces (--runtime local)", provision.DockerProblem(why))
		}
	}
	request := provision.Request{
		Runtime: c.Runtime, System: q.System, Log: n.log, Progressf: n.say,
		Source:       sut.Source{Image: c.Image, Binary: c.Binary, Dockerfile: c.Dockerfile},
		UpgradeBuild: c.UpgradeTo, BuildCache: cmp.Or(q.BuildCache, &provision.Cache{}),
		Probe: q.needsProbe() || q.CountSyncs, Machine: q.Machine, NewContainers: q.NewContainers,
	}
	q.announceDifferences(n, request.UsesImages(ctx))
	return provision.Open(ctx, request)
}

// needsProbe reports whether the machine must be probed, because a fault would be dropped if the
// machine did not support it.
func (s *Spec) needsProbe() bool {
	return s.Schedule == nil && slices.ContainsFunc(s.Faults, func(f nemesis.Fault) bool {
		return !s.isNamed(f) && slices.ContainsFunc(nemesis.Needs(f), func(need string) bool {
			return need != wire.CutLinks && need != wire.SignalProcesses // which every machine has
		})
	})
}

// Probe returns the capabilities that the machine lacks, without making the run. It returns nil if
// the nodes cannot be prepared; the run itself then says why.
func Probe(ctx context.Context, q Request) MissingCapabilities {
	nodes, err := q.provisionNodes(ctx, newNarrator(&q.Spec, q.LogLevel, nil))
	if err != nil {
		return nil
	}
	defer nodes.Close()
	return q.missingCapabilities(nodes)
}

// missingCapabilities returns the capabilities that this machine lacks. It returns nil if the probe
// failed or was not needed; see [Spec.needsProbe].
func (s *Spec) missingCapabilities(nodes *provision.Ready) MissingCapabilities {
	if nodes.Capabilities == nil {
		return nil
	}
	missing := MissingCapabilities{}
	for _, a := range nodes.Capabilities {
		missing[a.Name] = a.Missing
	}
	node := s.Config.Binary
	if s.Config.Runtime == "local" {
		node = nodes.Image
	}
	if node != "" && s.Rights().RealTime && executable.IsBinary(node) && !executable.IsGo(node) {
		missing[wire.SkewMonotonic] = "the node is not a pure Go program"
	}
	return missing
}

// announceDropped says which faults of the groups are not in the plan.
func (s *Spec) announceDropped(n narrator, d DroppedFaults) {
	for _, text := range d.Sentences() {
		n.say("%s", text)
	}
	if d.NoTime == 0 {
		return
	}
	if s.slowElections {
		n.say("an election takes up to %v, so there is time for only %d of %d faults: %s; use --faults "+
			"to name others", s.Capabilities.ElectionTimeout, len(s.Faults), len(s.Faults)+d.NoTime,
			strings.Join(s.Config.Faults, ", "))
	} else {
		n.say("there is time for only %d of %d faults; these were chosen at random: %s", len(s.Faults),
			len(s.Faults)+d.NoTime, strings.Join(s.Config.Faults, ", "))
	}
}
