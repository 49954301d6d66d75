// Package nodeusage describes the resources that nodes use during a run. Each node is measured
// about once per second.
package nodeusage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// File is the file of a run's directory with the samples: a JSON object on each line, ordered by
// time.
const File = "usage.jsonl"

// Sample is what a node has used so far. The counts include all processes that the node has had.
type Sample struct {
	// Time is on the clock of the run.
	Time time.Duration `json:"time_ns"`
	Node string        `json:"node"`
	// Idle says that clients have sent nothing since the sample before.
	Idle bool `json:"idle,omitempty"`
	// CPU is the CPU time used.
	CPU time.Duration `json:"cpu_ns"`
	// Waited is how long a thread waited for a CPU, see [wire.UsageResult].
	Waited time.Duration `json:"waited_ns,omitempty"`
	// Machine is the number of CPUs of its machine; 0 if it is not known. It is not saved.
	Machine int `json:"-"`
	// Memory is the current memory of its processes in bytes, without mapped files.
	Memory int64 `json:"memory_bytes"`
	// Allocated is the private memory that they have mapped in bytes, used or not.
	Allocated int64 `json:"allocated_bytes,omitempty"`
	// Disk is the current size of its files in bytes, and Descriptors the number of its open file
	// descriptors; each is nil if it was not measured. See [wire.UsageResult].
	Disk        *int64 `json:"disk_bytes,omitempty"`
	Descriptors *int64 `json:"file_descriptors,omitempty"`
	// Written is the number of bytes written to its disk, Syncs how often the disk was synced; each
	// is nil if it is not known.
	Written *int64 `json:"written_bytes,omitempty"`
	Syncs   *int64 `json:"syncs,omitempty"`
	// DiskBusy is how long raftcheck's disk was busy with its calls, see [wire.UsageResult].
	DiskBusy time.Duration `json:"disk_busy_ns,omitempty"`
	// Received and Sent are the bytes that went over the network.
	Received int64 `json:"received_bytes"`
	Sent     int64 `json:"sent_bytes"`
	// Logged is the size of its log in bytes.
	Logged int64 `json:"log_bytes,omitempty"`
}

// Read reads samples. It ignores an incomplete last line.
func Read(r io.Reader) ([]Sample, error) {
	var samples []Sample
	for dec := json.NewDecoder(r); ; {
		var s Sample
		err := dec.Decode(&s)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return samples, nil
		}
		if err != nil {
			return nil, fmt.Errorf("sample %d: %w", len(samples)+1, err)
		}
		samples = append(samples, s)
	}
}

const (
	// A node counts as busy if its memory grows by busyGrowthRate bytes per second, and by more than
	// trafficFactor times the bytes that it received.
	busyGrowthRate, trafficFactor = 4 << 20, 4
	// descriptorFactor is the factor by which a node's file descriptors may grow during a run before
	// the report gets a note.
	descriptorFactor = 5
	// noteAfter is how long an idle node must keep working or growing to get a note.
	noteAfter = 4 * time.Second
	// baselineFactor is the factor by which an idle node must exceed its rate at the beginning of the
	// work to be reported.
	baselineFactor = 2
)

// activityMetrics lists rates that are low on an idle node. A node that reaches a threshold is
// measured again.
var activityMetrics = [...]struct {
	rate      func(a, b Sample) float64
	threshold float64
	text      string
}{
	{CPUsUsed, 0.25, "kept using %.1f CPUs"},
	{func(a, b Sample) float64 { return float64(b.Sent-a.Sent) / (1 << 10) / seconds(a, b) }, 256,
		"kept sending %.0f KiB a second"},
	{func(a, b Sample) float64 {
		if a.Syncs == nil || b.Syncs == nil {
			return 0
		}
		return float64(*b.Syncs-*a.Syncs) / seconds(a, b)
	}, 50, "kept syncing its disk %.0f times a second"},
}

func seconds(a, b Sample) float64 { return max((b.Time - a.Time).Seconds(), 1e-3) }

// Wait is how long a node waited in a period, through no fault of its own.
type Wait struct {
	For    time.Duration `json:"for_ns"`
	Waited time.Duration `json:"waited_ns"`
	// Disk says that it waited for raftcheck's disk, not for a CPU.
	Disk bool `json:"disk,omitempty"`
}

// WaitBetween returns the longer of a node's waits between two samples. They are not added up,
// since they may overlap.
func WaitBetween(a, b Sample) Wait {
	cpu, disk := b.Waited-a.Waited, b.DiskBusy-a.DiskBusy
	return Wait{For: b.Time - a.Time, Waited: max(cpu, disk), Disk: disk > cpu}
}

// Starved reports whether a node mostly waited for a CPU or for raftcheck's disk between two
// samples, and did not keep the CPUs busy itself.
func Starved(a, b Sample) bool {
	w := WaitBetween(a, b)
	return w.Waited >= w.For/2 && CPUsUsed(a, b) < 0.5
}

// Occupied reports whether a node worked or waited for half of the time between two samples.
func Occupied(a, b Sample) bool {
	w := WaitBetween(a, b)
	return b.CPU-a.CPU+w.Waited >= w.For/2
}

// Load is the number of CPUs that each node of a cluster has used lately.
type Load map[string]float64

// Starved adds two samples of a node to the load. It reports whether the node was [Starved] by
// something other than the store: nodes that together use half of the machine, as in a livelock,
// wait for each other.
func (l Load) Starved(a, b Sample) bool {
	l[b.Node] = CPUsUsed(a, b)
	total := 0.0
	for _, used := range l {
		total += used
	}
	selfInflicted := b.Machine > 0 && total >= float64(b.Machine)/2 && !WaitBetween(a, b).Disk
	return Starved(a, b) && !selfInflicted
}

// Busy reports whether an idle node went on working, or took more memory, between two samples. The
// node may only have been finishing earlier work, so the caller should measure it again.
func Busy(a, b Sample) bool {
	for _, m := range activityMetrics {
		if m.rate(a, b) >= m.threshold {
			return true
		}
	}
	return memoryGrows(a, b)
}

// NeedsWatching reports whether further samples of an idle node may lead to a result of
// [IdleActivity], [Leaks] or [Notes]. limit is the recovery limit.
func NeedsWatching(samples []Sample, now, limit time.Duration) bool {
	return mayHaveIdleActivity(samples, now, limit) || mayLeak(samples, now, limit)
}

func mayHaveIdleActivity(samples []Sample, now, limit time.Duration) bool {
	first := slices.IndexFunc(samples, func(s Sample) bool { return s.Idle })
	if first < 1 || now-samples[first].Time >= max(noteAfter, limit)+time.Second {
		return false
	}
	for _, m := range activityMetrics {
		load := m.rate(samples[len(samples)-2], samples[len(samples)-1])
		if load >= m.threshold && load > baselineFactor*m.rate(samples[0], samples[1]) {
			return true
		}
	}
	return false
}

func memoryGrows(a, b Sample) bool {
	growth := b.Memory - a.Memory
	return float64(growth) >= busyGrowthRate*(b.Time-a.Time).Seconds() &&
		growth > trafficFactor*(b.Received-a.Received)
}

// CPUsUsed returns how many CPUs a node used on average between two samples.
func CPUsUsed(a, b Sample) float64 {
	if b.Time <= a.Time {
		return 0
	}
	return float64(max(b.CPU-a.CPU, 0)) / float64(b.Time-a.Time)
}

// IdleActivity describes the work that a node kept doing, for at least minDuration, after all
// faults were healed and the clients had stopped. It omits work that the node did at a similar rate
// from the beginning, since some stores are always busy by design.
func IdleActivity(samples []Sample, minDuration time.Duration) (descriptions []string) {
	for _, m := range activityMetrics {
		initialRate := 0.0
		if len(samples) > 1 {
			initialRate = m.rate(samples[0], samples[1])
		}
		a, b, ok := finalIdlePeriod(samples,
			func(a, b Sample) bool { return m.rate(a, b) >= m.threshold })
		if ok && b.Time-a.Time >= minDuration && m.rate(a, b) > baselineFactor*initialRate {
			descriptions = append(descriptions,
				fmt.Sprintf(m.text+" for %.0f s with no faults or client load",
					m.rate(a, b), (b.Time-a.Time).Seconds()))
		}
	}
	return descriptions
}

// Notes returns what is unusual about a node: that it went on working, or grew steadily, while it
// was idle. These are facts, not verdicts. Each of the clients may hold a connection to the node.
func Notes(samples []Sample, clients int) []string {
	notes := IdleActivity(samples, noteAfter)
	for _, t := range trends(samples) {
		if s, ok := t.steadyGrowth(); ok && s.growth() >= t.minNoteGrowth {
			notes = append(notes, t.describe(s))
		} else if first, last := t.work.head(time.Second).peak(), t.idle.last().amount; !t.holdsData &&
			last > descriptorFactor*max(first, sparePool)+float64(clients) {
			notes = append(notes, fmt.Sprintf("ended with %.0f %s, after %.0f at the start", last, t.name,
				first))
		}
	}
	return notes
}

// finalIdlePeriod returns the final period in which the node was idle and the predicate held for
// every pair of consecutive samples.
func finalIdlePeriod(samples []Sample, holds func(a, b Sample) bool) (from, to Sample, ok bool) {
	if len(samples) == 0 {
		return from, to, false
	}
	last := len(samples) - 1
	i := last
	for i > 0 && samples[i].Idle && holds(samples[i-1], samples[i]) {
		i--
	}
	from, to = samples[i], samples[last]
	return from, to, i < last
}
