package run

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/internal/apirun"
	"github.com/raftcheck/raftcheck/run/pasts"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/workloads"
)

// addRequests adds the checkpoints and the client's steps to a test, if ops sends the store's own
// requests: those in the section "api" of the system file. The result is nil without such steps.
// installing is [history.Header.Installing].
func (r *activeRun) addRequests(
	test *harness.Test, ops workloads.Operations, installing string,
) *apirun.Client {
	source, ok := ops.(interface{ APIGenerator() *api.Generator })
	if !ok || source.APIGenerator() == nil {
		return nil
	}
	opts := apirun.Options{API: source.APIGenerator(), System: capability.Of(r.System),
		HasOneClient: test.Concurrency == 1, IsTrial: r.IsTrial, Proofs: &r.proofs}
	installs := raftevent.NewInstalls(installing)
	feed := test.Spec.Lines
	test.Spec.Lines = func(node sut.NodeID, line []byte) {
		installs.Feed(string(node), line)
		feed(node, line)
	}
	opts.Installed = installs.Nodes
	if r.Plan().IsStory() {
		opts.API.OnlyReads, opts.API.LastRead = true, r.LastRead
		opts.Client = apirun.NewClient(test.Operations, opts.System)
		test.Operations, test.Unpaced = opts.Client, nil
	}
	opts.InFlight = &apirun.InFlight{Generator: test.Operations, Client: opts.Client, API: opts.API,
		BacksOff: opts.Client == nil && r.whyNoReference() == ""}
	test.Operations, test.Requests = opts.InFlight, opts.Attach
	return opts.Client
}

// addProofs adds the differences that a run has found at its checkpoints to q.Proofs.
func (q Request) addProofs(res Result) {
	for _, p := range res.Checked.Problems {
		c := class.Class(p.Class)
		if p.Outcome == failure.Invalid && (c == class.ResponsesDiffer || c == class.StateChanged) {
			q.Proofs.Add(api.Proof{Read: p.Message, KnownAs: p.Known, Fields: p.Fields.Paths(),
				Writes: p.Sent.Names()})
		}
	}
}

// sendsAPI reports whether the workload of the run sends the store's own requests.
func (s *Spec) sendsAPI() bool {
	return s.Workload.Name() == api.Workload
}

// SendAllWrites makes a run of the store's own requests leave out none of the writes, unless its
// settings say so. Only a search has enough runs to send in one what another has left out.
func (s *Spec) SendAllWrites() {
	if s.sendsAPI() {
		s.Config.Load.Writes = cmp.Or(s.Config.Load.Writes, config.AllWrites)
	}
}

// maxSeeds bounds the seeds that [Spec.LeaveOut] tries. It is enough for five writes.
const maxSeeds = 5000

// LeaveOut makes the run leave out as many as possible of some of the store's own writes, and
// returns those. Every seed leaves out a random subset, so it only changes the seed, and the run
// needs no further setting to be repeated. The steps of the plan must be known.
func (s *Spec) LeaveOut(writes []string) (omitted []string) {
	if len(writes) == 0 || !s.sendsAPI() || s.Config.Load.Writes == config.AllWrites {
		return nil
	}
	first, description := s.Config.Seed, capability.Of(s.System).API
	for seed := first; seed < first+maxSeeds && len(omitted) < len(writes); seed++ {
		g := api.NewGenerator(description, newRand(seed, operationsStream))
		if lacked := slices.DeleteFunc(slices.Clone(writes), g.Chooses); len(lacked) > len(omitted) {
			omitted, s.Config.Seed = lacked, seed
		}
	}
	return omitted
}

// addAPINames adds the names of the store's own requests to a header, if the run sends them.
func (s *Spec) addAPINames(h *history.Header) {
	if !s.sendsAPI() {
		return
	}
	description := capability.Of(s.System).API
	h.APIWrites, h.APIInitSteps = description.WriteNames(), description.InitSteps
	if s.Plan().IsStory() {
		h.Functions = []string{api.Read}
	}
	for _, t := range description.Reads {
		h.APIReads = append(h.APIReads, t.Name)
	}
	h.APIPromises = map[string]map[string]string{}
	for _, t := range slices.Concat(description.Writes, description.Reads) {
		if t.Promises != nil {
			h.APIPromises[t.Name] = t.Promises
		}
	}
}

// addCheckpoints asks for a checkpoint, at which the nodes are compared, after each step of a
// random plan. A later comparison could miss damage, since the next fault may repair a node.
func (s *Spec) addCheckpoints(plan *nemesis.Schedule) {
	if !s.sendsAPI() {
		return
	}
	for i := range plan.Steps {
		plan.Steps[i].Checkpoint = string(api.After)
	}
	if n := len(plan.Steps); n > 0 { // a read that only one node answers can only be compared in time
		plan.Steps[n-1].Checkpoint = string(api.Around)
	}
}

// PlanPasts gives a single run a plan of package [pasts], in which each replica gets its state in
// another way. It does so only if the run sends the store's own requests, and the user has
// chosen neither its faults nor its clients.
func (s *Spec) PlanPasts(isSetByUser func(flag string) bool) error {
	chosenByUser := slices.ContainsFunc([]string{"faults", "concurrency", "load"}, isSetByUser)
	cluster := pasts.Cluster{Nodes: s.Config.Nodes, System: s.Capabilities,
		ElectionTimeout: cmp.Or(s.Capabilities.ElectionTimeout, time.Second), Has: s.mayHave}
	mayChoosePlan := s.Schedule == nil && s.Config.Paced && !chosenByUser
	if !s.sendsAPI() || !mayChoosePlan || !cluster.Fits() {
		return nil
	}
	cfg, plan := pasts.Plan(s.Config, cluster, pasts.Everything, newRand(s.Config.Seed, "faults"))
	pasts.SetClients(&cfg)
	s.Config = cfg
	return s.usePlan(plan)
}

// mayHave reports whether the run can have the fault with a name. Disk faults are left out, since
// the machine has not been probed yet.
func (s *Spec) mayHave(name string) bool {
	f, err := s.catalog.Faults().Configure(name, nil)
	return err == nil && !BreaksDisks(f) && s.Allows(f) == nil
}
