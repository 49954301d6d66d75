package doctor

import (
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
)

// sampledRuns is the number of a search's runs over which an estimate averages.
const sampledRuns = 40

// estimate describes the average run of a search.
type estimate struct {
	// boot is the time until the cluster serves, plan the time with faults, and ending the time to
	// recover and to check the run.
	boot, plan, ending time.Duration
	cpus               float64
	memoryBytes        int64
	// clusters is the number of runs at once, and bottleneck is the resource that limits it.
	clusters   int
	bottleneck string
}

// WriteEstimate says how many runs a search of space would make in an hour on this machine, and
// what would raise that number. It also notes the number for the summary. It does nothing unless
// the nodes were measured.
func (sc *SystemCheck) WriteEstimate(w io.Writer, space explore.Space) {
	if _, cpu := sc.costOf("work"); cpu == 0 || sc.Report == nil || len(sc.Report.Usage) == 0 {
		return
	}
	e := sc.estimate(space)
	length := e.length()
	text := fmt.Sprintf("a default night on this machine makes about %.0f runs per hour (a rough "+
		"estimate)", roundToOneDigit(float64(e.clusters)/length.Hours()))
	sc.addFact("speed", "%s", text)
	writeLine(w, "\n%s", text)
	writeLine(w, "  a run      %.0f s: %.1f s to start, %.0f s of faults, %.0f s to recover and check",
		length.Seconds(), e.boot.Seconds(), e.plan.Seconds(), e.ending.Seconds())
	if setup, _ := sc.costOf("prepare", "start"); setup >= time.Second {
		writeLine(w, "  setup      %.0f s to prepare the build and create the nodes; not counted above",
			setup.Seconds())
	}
	writeLine(w, "  a cluster  %.1f CPUs and %d MiB, so the machine runs %d at once", e.cpus,
		e.memoryBytes>>20, e.clusters)
	for _, advice := range sc.adviceForMoreRuns(e) {
		writeLine(w, "  hint: %s", advice)
	}
}

// estimate scales what the short run measured to the plans and the cluster sizes of space.
func (sc *SystemCheck) estimate(space explore.Space) (e estimate) {
	var size float64 // relative to the cluster of the short run
	for n := range sampledRuns {
		in := space.Generate(n)
		cfg, plan := in.Config, in.Schedule
		length := cfg.TimeLimit
		for _, step := range plan.Steps {
			length = max(length, step.At+step.For)
		}
		e.plan += length / sampledRuns
		size += float64(cfg.Nodes) / float64(sc.spec.Config.Nodes) / sampledRuns
	}
	boot, bootCPU := sc.costOf("boot")
	work, workCPU := sc.costOf("work")
	end, endCPU := sc.costOf("final reads", "final status", "idle", "collect", "judge")
	// A run of a search ends with a restart or an election, while clients work.
	recovery := max(boot, sc.spec.Capabilities.ElectionTimeout)
	e.boot, e.ending = boot, recovery+end
	cpu := (bootCPU + endCPU).Seconds() + (e.plan+recovery).Seconds()*workCPU.Seconds()/work.Seconds()
	e.cpus = size * cpu / e.length().Seconds()
	for _, u := range sc.Report.Usage {
		e.memoryBytes += int64(size * float64(u.MostMemory))
	}
	byCPU := min(campaign.Clusters(e.cpus, 0), campaign.MaxClusters(explore.Nodes))
	e.clusters = min(campaign.Clusters(e.cpus, e.memoryBytes), byCPU)
	e.bottleneck = "CPUs"
	if e.clusters < byCPU {
		e.bottleneck = "memory"
	}
	return e
}

func (e estimate) length() time.Duration { return e.boot + e.plan + e.ending }

// costOf returns the time and the CPU time of some phases of the short run.
func (sc *SystemCheck) costOf(phases ...string) (took, cpu time.Duration) {
	for _, p := range sc.Phases {
		if slices.Contains(phases, p.Name) {
			took += p.Took
			cpu += p.CPU.Total()
		}
	}
	return took, cpu
}

// adviceForMoreRuns returns the changes that fit this system and this machine.
func (sc *SystemCheck) adviceForMoreRuns(e estimate) (all []string) {
	caps := sc.spec.Capabilities
	if sc.hasSystemFile && len(caps.QuickOptions) == 0 && caps.ElectionTimeout >= time.Second {
		all = append(all, `if the store's timeouts can be shorter, set those options under "quick"; `+
			"runs with them have shorter faults")
	}
	if 2*e.boot > e.plan {
		all = append(all, "starts take much of each run; move one-time setup into the image")
	}
	return append(all, "a machine with more "+e.bottleneck+" would run more clusters at once")
}

// roundToOneDigit rounds n to one significant digit, since an estimate is no more precise.
func roundToOneDigit(n float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(n)))
	return math.Round(n/unit) * unit
}
