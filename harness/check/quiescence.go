package check

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Rest checks quiescence: whether every node becomes idle and stops growing once all faults are
// healed and clients have stopped. The baseline for a node's load is measured before the first
// fault, while clients work.
type Rest struct{}

var leakClasses = map[nodeusage.Resource]class.Class{nodeusage.Disk: class.DiskLeak,
	nodeusage.Memory: class.MemoryLeak, nodeusage.Descriptors: class.DescriptorLeak}

// Name implements [Checker].
func (Rest) Name() string { return "rest" }

func (Rest) promise() Promise {
	return Promise{Term: "idle nodes", Kind: Conduct, Section: ServiceSection, Timed: true,
		readsFiles: true}
}

// Needs returns the checker's [Evidence].
func (Rest) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (Rest) Check(_ context.Context, in *Input) Result {
	const property = "nodes stop working when clients do"
	limit := in.Promises.RecoveryLimit
	if in.Dir == nil {
		return notObservable(property, "resource usage was not measured")
	}
	if limit == 0 {
		return notObservable(property, "the load of idle nodes was not checked; set "+
			"--recovery-limit to say how long nodes may stay busy after clients stop")
	}
	f, err := in.Dir.Open(nodeusage.File)
	if err != nil {
		return notObservable(property, "resource usage was not measured")
	}
	defer f.Close()
	samples, err := nodeusage.Read(f)
	if err != nil {
		return unknown(property, "%v", err)
	}
	byNode := map[string][]nodeusage.Sample{}
	idleSamples := 0
	for _, s := range samples {
		byNode[s.Node] = append(byNode[s.Node], s)
		if s.Idle {
			idleSamples++
		}
	}
	var found findings
	for _, node := range in.finalMembers() {
		for _, what := range nodeusage.IdleActivity(byNode[node], limit) {
			found.add(node, class.NeverRests,
				"%s %s. It should have become idle.\n"+
					"That is more than twice its load before the first fault, when clients were active.",
				node, what)
		}
		for _, leak := range nodeusage.Leaks(byNode[node], limit) {
			found.add(node, leakClasses[leak.Of],
				"%s %s. Usage was still growing when the run ended.", node, leak.Text)
		}
	}
	if idleSamples == 0 && len(found) == 0 {
		return notObservable(property, "resource usage was not measured while the clients were idle")
	}
	return resultOf(property, phrase.Count(idleSamples, "measurement")+" of idle nodes", found)
}
