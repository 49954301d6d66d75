package runreport

import (
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// NodeUsage is the resource usage of a node during the run, across restarts.
type NodeUsage struct {
	Node string `json:"node"`
	// CPU is the CPU time. Processors is the maximum number of CPUs in use, averaged over
	// about a second.
	CPU        time.Duration `json:"cpu_ns"`
	Processors float64       `json:"most_processors"`
	// FirstMemory, LastMemory and MostMemory are the node's first, last and largest memory usage,
	// without mapped files.
	FirstMemory int64 `json:"first_memory_bytes"`
	LastMemory  int64 `json:"last_memory_bytes"`
	MostMemory  int64 `json:"most_memory_bytes"`
	// Written is how many bytes the node wrote to disk, and Syncs is how often it synced. They are
	// nil if unknown.
	Written *int64 `json:"written_bytes,omitempty"`
	Syncs   *int64 `json:"syncs,omitempty"`
	// Received and Sent are its network traffic.
	Received int64 `json:"received_bytes"`
	Sent     int64 `json:"sent_bytes"`
	// Notes point out unusual values. They do not affect the verdict.
	Notes []string `json:"notes,omitempty"`

	samples []nodeusage.Sample
}

// readUsage summarizes the samples of each node. It returns nil if they cannot be read.
func readUsage(dir fs.FS, clients int) (all []NodeUsage) {
	if dir == nil {
		return nil
	}
	f, err := dir.Open(nodeusage.File)
	if err != nil {
		return nil
	}
	defer f.Close()
	samples, err := nodeusage.Read(f)
	if err != nil {
		return nil
	}
	byNode := map[string][]nodeusage.Sample{}
	for _, s := range samples {
		byNode[s.Node] = append(byNode[s.Node], s)
	}
	for _, node := range collect.SortedKeys(byNode) {
		u := sumUsage(node, byNode[node], clients)
		if u.MostMemory > 0 { // otherwise it is a spare node that never ran
			all = append(all, u)
		}
	}
	return all
}

func sumUsage(node string, samples []nodeusage.Sample, clients int) NodeUsage {
	first, last := samples[0], samples[len(samples)-1]
	u := NodeUsage{
		Node: node, CPU: last.CPU - first.CPU, FirstMemory: first.Memory, LastMemory: last.Memory,
		Written: difference(last.Written, first.Written), Syncs: difference(last.Syncs, first.Syncs),
		Received: last.Received - first.Received, Sent: last.Sent - first.Sent,
		Notes: nodeusage.Notes(samples, clients), samples: samples,
	}
	for i, s := range samples {
		u.MostMemory = max(u.MostMemory, s.Memory)
		if i > 0 && s.Time-samples[i-1].Time > time.Second/2 {
			u.Processors = max(u.Processors, nodeusage.CPUsUsed(samples[i-1], s))
		}
	}
	u.Processors = math.Round(u.Processors*100) / 100
	return u
}

// difference returns a-b if both are known, or nil.
func difference(a, b *int64) *int64 {
	if a == nil || b == nil {
		return nil
	}
	return new(*a - *b)
}

// usageChart shows one resource over the time of the run, with a line for each node.
type usageChart struct {
	Name  string
	Lines []usageLine
	Ticks []yTick
}

// usageLine is an SVG path. Class selects its colour.
type usageLine struct{ Node, Class, Path string }

// usageColours is the number of different colours for nodes.
const usageColours = 7

// newUsageCharts draws the resource usage of the nodes, and returns the texts that are shown under
// the mouse pointer. Samples after the end of the history are left out.
func newUsageCharts(
	nodes []NodeUsage, end time.Duration, x func(time.Duration) float64,
) (all []usageChart, data usageData) {
	width := max(bucketWidth(end), time.Second)
	data.Width = micros(width)
	for _, metric := range []struct {
		name    string
		minTop  float64 // the vertical axis extends at least to this value
		valueOf func(a, b nodeusage.Sample) float64
		format  func(float64) string
		disk    bool // only measured where disk faults can be injected
	}{
		{"CPUs in use", 0.1, nodeusage.CPUsUsed, func(v float64) string { return fmt.Sprintf("%.2g", v) },
			false},
		{"Memory", 1e6, func(_, b nodeusage.Sample) float64 { return float64(b.Memory) },
			func(v float64) string { return render.Size(int64(v)) }, false},
		{"Bytes written to disk per second", 1e3, func(a, b nodeusage.Sample) float64 {
			if a.Written == nil || b.Written == nil {
				return 0
			}
			return perSecond(*b.Written-*a.Written, b.Time-a.Time)
		}, func(v float64) string { return render.Size(int64(v)) + "/s" }, true},
		{"Bytes sent and received per second", 1e3, func(a, b nodeusage.Sample) float64 {
			return perSecond(b.Received+b.Sent-a.Received-a.Sent, b.Time-a.Time)
		}, func(v float64) string { return render.Size(int64(v)) + "/s" }, false},
	} {
		if metric.disk &&
			!slices.ContainsFunc(nodes, func(n NodeUsage) bool { return n.Written != nil }) {
			continue
		}
		highest := metric.minTop
		points := make([][]usagePoint, len(nodes))
		texts := make([]string, (end+width-1)/width)
		for i, n := range nodes {
			points[i] = resample(n.samples, width, end, metric.valueOf)
			for _, p := range points[i] {
				highest = max(highest, p.value)
				if at := int(p.from / width); at < len(texts) {
					texts[at] += ", " + n.Node + " " + metric.format(p.value)
				}
			}
		}
		top := roundAxisMax(highest*1000) / 1000
		c := usageChart{Name: metric.name}
		for i := range 3 {
			v := top * float64(i) / 2
			c.Ticks = append(c.Ticks, yTick{percentOfHeight(chartHeight * (1 - v/top)),
				strings.TrimSuffix(metric.format(v), "/s")})
		}
		for i, n := range nodes {
			var p strings.Builder
			for j, at := range points[i] {
				command := "L"
				if j == 0 {
					command = "M"
				}
				fmt.Fprintf(&p, "%s%.1f %.1f", command, x(at.to), chartHeight*(1-at.value/top))
			}
			c.Lines = append(c.Lines, usageLine{n.Node, fmt.Sprint("u", i%usageColours), p.String()})
		}
		for i, text := range texts {
			texts[i] = strings.TrimPrefix(text, ", ")
		}
		all = append(all, c)
		data.Texts = append(data.Texts, texts)
	}
	return all, data
}

// usagePoint is a node's usage of one resource between two samples.
type usagePoint struct {
	from, to time.Duration
	value    float64
}

// usageData is the JSON input of the page's script. Width is the width of a time bucket in
// microseconds, and Texts has the tooltip for each chart and bucket.
type usageData struct {
	Width int64      `json:"width"`
	Texts [][]string `json:"texts"`
}

// resample returns the values of a resource up to end, computed between samples that are about
// width apart.
func resample(
	samples []nodeusage.Sample, width, end time.Duration, valueOf func(a, b nodeusage.Sample) float64,
) (all []usagePoint) {
	a := samples[0]
	for _, b := range samples {
		if b.Time <= end && b.Time-a.Time >= width*9/10 {
			all = append(all, usagePoint{a.Time, b.Time, valueOf(a, b)})
			a = b
		}
	}
	return all
}

// perSecond returns the rate of n per second. A negative count is a measuring error, which the next
// sample corrects.
func perSecond(n int64, elapsed time.Duration) float64 {
	if elapsed <= 0 {
		return 0
	}
	return float64(max(n, 0)) / elapsed.Seconds()
}

// HasUsageNotes reports whether any node has notes.
func (p *page) HasUsageNotes() bool {
	return slices.ContainsFunc(p.Usage, func(u NodeUsage) bool { return len(u.Notes) > 0 })
}
