package campaign

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// measureInterval is the time between two measurements of the machine's load.
const measureInterval = 2 * time.Second

// Loads are shares of the processors' time.
const (
	// fullLoad is the load from which on a machine gets fewer runs.
	fullLoad = 0.97
	// plannedLoad is the highest expected load with one more run. It is more than all, since runs
	// often wait, and one that ends leaves a gap.
	plannedLoad = 1.2
)

// gauge measures how busy the processors of the machine are.
type gauge struct {
	busy, idle float64 // ticks of all processors since the machine started
}

// room returns how many runs fit on the machine, given the number of runs that have kept it busy
// since the last measurement. Other programs count as part of the runs, so a campaign gives way to
// them. The result is at most one more than runs, since a new cluster takes time to reach its full
// load.
func (g *gauge) room(runs int) int {
	last := *g
	*g = *newGauge()
	return fitting(runs, g.busy-last.busy, g.idle-last.idle)
}

// fitting is [gauge.room] for the given times.
func fitting(runs int, busy, idle float64) int {
	switch load := busy / (busy + idle); {
	case busy <= 0 || runs == 0:
		return runs + 1
	case load >= fullLoad:
		return max(1, runs-1)
	case load*float64(runs+1) < plannedLoad*float64(runs):
		return runs + 1
	}
	return runs
}

// newGauge makes the first measurement. If the system does not say how busy it is, any number of
// runs fits.
func newGauge() *gauge {
	g := &gauge{}
	raw, err := os.ReadFile("/proc/stat")
	if err != nil {
		return g
	}
	line, _, _ := strings.Cut(string(raw), "\n")
	for i, text := range strings.Fields(line) {
		ticks, err := strconv.ParseFloat(text, 64)
		switch {
		case i == 0 || err != nil || i > 8: // the name, and guests, which are part of others
		case i == 4 || i == 5: // idle, and waiting for a disk
			g.idle += ticks
		default:
			g.busy += ticks
		}
	}
	return g
}
