package runreport

import (
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/usage"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
)

// NodeUsage is what a node used of the machine during the run, restarts included.
type NodeUsage struct {
	Node string `json:"node"`
	// CPU is the processor time. Processors is the maximum number of processors in use, averaged over
	// about a second.
	CPU        time.Duration `json:"cpu_ns"`
	Processors float64       `json:"most_processors"`
	// FirstMemory, LastMemory and MostMemory are its first, last and largest memory usage, without
	// mapped files.
	FirstMemory int64 `json:"first_memory_bytes"`
	LastMemory  int64 `json:"last_memory_bytes"`
	MostMemory  int64 `json:"most_memory_bytes"`
	// Written is what it wrote to disk, Syncs how often it synced; nil if unknown.
	Written *int64 `json:"written_bytes,omitempty"`
	Syncs   *int64 `json:"syncs,omitempty"`
	// Received and Sent are its network traffic.
	Received int64 `json:"received_bytes"`
	Sent     int64 `json:"sent_bytes"`
	// Notes point out unusual values. They do not affect the verdict.
	Notes []string `json:"notes,omitempty"`

	samples []usage.Sample
}

// readUsage summarizes the samples of each node. It returns nil if they cannot be read.
func readUsage(dir fs.FS) (all []NodeUsage) {
	if dir == nil {
		return nil
	}
	f, err := dir.Open(usage.File)
	if err != nil {
		return nil
	}
	defer f.Close()
	samples, err := usage.Read(f)
	if err != nil {
		return nil
	}
	of := map[string][]usage.Sample{}
	for _, s := range samples {
		of[s.Node] = append(of[s.Node], s)
	}
	for _, node := range render.SortedKeys(of) {
		if u := sumUsage(node, of[node]); u.MostMemory > 0 { // otherwise it is a spare that never ran
			all = append(all, u)
		}
	}
	return all
}

func sumUsage(node string, samples []usage.Sample) NodeUsage {
	first, last := samples[0], samples[len(samples)-1]
	u := NodeUsage{
		Node: node, CPU: last.CPU - first.CPU, FirstMemory: first.Memory, LastMemory: last.Memory,
		Written: less(last.Written, first.Written), Syncs: less(last.Syncs, first.Syncs),
		Received: last.Received - first.Received, Sent: last.Sent - first.Sent,
		Notes: usage.Notes(samples), samples: samples,
	}
	for i, s := range samples {
		u.MostMemory = max(u.MostMemory, s.Memory)
		if i > 0 && s.Time-samples[i-1].Time > time.Second/2 {
			u.Processors = max(u.Processors, usage.Processors(samples[i-1], s))
		}
	}
	u.Processors = math.Round(u.Processors*100) / 100
	return u
}

// less returns a-b if both are known, or nil.
func less(a, b *int64) *int64 {
	if a == nil || b == nil {
		return nil
	}
	return new(*a - *b)
}

// useChart shows one resource over the time of the run, with a line for each node.
type useChart struct {
	Name  string
	Lines []useLine
	Ticks []yTick
}

// useLine is an SVG path. Class selects its colour.
type useLine struct{ Node, Class, Path string }

// useColours is the number of different colours for nodes.
const useColours = 7

// newUseCharts draws the usage of the machine, and returns the texts for the pointer. Samples after
// the end of the history are left out.
func newUseCharts(
	nodes []NodeUsage, end time.Duration, x func(time.Duration) float64,
) (all []useChart, data useData) {
	width := max(bucketWidth(end), time.Second)
	data.Width = micros(width)
	for _, m := range []struct {
		name  string
		least float64 // the axis is at least this long
		of    func(a, b usage.Sample) float64
		show  func(float64) string
		disk  bool // only known for disks that can be broken
	}{
		{"Processors", 0.1, usage.Processors, func(v float64) string { return fmt.Sprintf("%.2g", v) },
			false},
		{"Memory", 1e6, func(_, b usage.Sample) float64 { return float64(b.Memory) },
			func(v float64) string { return render.Size(int64(v)) }, false},
		{"Written to disk a second", 1e3, func(a, b usage.Sample) float64 {
			if a.Written == nil || b.Written == nil {
				return 0
			}
			return perTime(*b.Written-*a.Written, b.Time-a.Time)
		}, func(v float64) string { return render.Size(int64(v)) + "/s" }, true},
		{"Sent and received a second", 1e3, func(a, b usage.Sample) float64 {
			return perTime(b.Received+b.Sent-a.Received-a.Sent, b.Time-a.Time)
		}, func(v float64) string { return render.Size(int64(v)) + "/s" }, false},
	} {
		if m.disk && !slices.ContainsFunc(nodes, func(n NodeUsage) bool { return n.Written != nil }) {
			continue
		}
		most := m.least
		points := make([][]usePoint, len(nodes))
		texts := make([]string, (end+width-1)/width)
		for i, n := range nodes {
			points[i] = paced(n.samples, width, end, m.of)
			for _, p := range points[i] {
				most = max(most, p.value)
				if at := int(p.from / width); at < len(texts) {
					texts[at] += ", " + n.Node + " " + m.show(p.value)
				}
			}
		}
		top := niceTop(most*1000) / 1000
		c := useChart{Name: m.name}
		for i := range 3 {
			v := top * float64(i) / 2
			c.Ticks = append(c.Ticks, yTick{percent(chartHigh * (1 - v/top)),
				strings.TrimSuffix(m.show(v), "/s")})
		}
		for i, n := range nodes {
			var p strings.Builder
			for j, at := range points[i] {
				pen := "L"
				if j == 0 {
					pen = "M"
				}
				fmt.Fprintf(&p, "%s%.1f %.1f", pen, x(at.to), chartHigh*(1-at.value/top))
			}
			c.Lines = append(c.Lines, useLine{n.Node, fmt.Sprint("u", i%useColours), p.String()})
		}
		for i, text := range texts {
			texts[i] = strings.TrimPrefix(text, ", ")
		}
		all = append(all, c)
		data.Texts = append(data.Texts, texts)
	}
	return all, data
}

// usePoint is the value of a node between two samples.
type usePoint struct {
	from, to time.Duration
	value    float64
}

// useData is what the script of the page reads: the width of a bucket in microseconds, and for each
// chart a text for each bucket.
type useData struct {
	Width int64      `json:"width"`
	Texts [][]string `json:"texts"`
}

// paced returns the values between samples that are about width apart, until end.
func paced(
	samples []usage.Sample, width, end time.Duration, of func(a, b usage.Sample) float64,
) (all []usePoint) {
	a := samples[0]
	for _, b := range samples {
		if b.Time <= end && b.Time-a.Time >= width*9/10 {
			all = append(all, usePoint{a.Time, b.Time, of(a, b)})
			a = b
		}
	}
	return all
}

// perTime returns the rate of n per second. A negative count is a measuring error, which the next
// sample corrects.
func perTime(n int64, in time.Duration) float64 {
	if in <= 0 {
		return 0
	}
	return float64(max(n, 0)) / in.Seconds()
}

// Striking reports whether any node has notes.
func (p *page) Striking() bool {
	return slices.ContainsFunc(p.Usage, func(u NodeUsage) bool { return len(u.Notes) > 0 })
}
