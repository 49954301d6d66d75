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
	// fullLoad is the load at which the number of concurrent runs is reduced.
	fullLoad = 0.97
	// plannedLoad is the highest expected load at which another run is added. It is above 1, since
	// runs often wait, and a run that ends leaves a gap.
	plannedLoad = 1.2
)

// loadGauge measures how busy the processors of the machine are.
type loadGauge struct {
	busy, idle float64 // ticks of all processors since the machine started
}

// capacity returns how many runs fit on the machine, given the number of runs that have kept it
// busy since the last measurement. The load of other programs is attributed to the runs, so a
// campaign gives way to other programs. The result is at most runs+1, since a new cluster takes
// time to reach its full load.
func (g *loadGauge) capacity(runs int) int {
	last := *g
	*g = *readLoad()
	return capacityFor(runs, g.busy-last.busy, g.idle-last.idle)
}

// capacityFor is [loadGauge.capacity] for the given busy and idle times.
func capacityFor(runs int, busy, idle float64) int {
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

// readLoad reads the current counters of the processors. If the system does not provide them, they
// are zero, and any number of runs fits.
func readLoad() *loadGauge {
	g := &loadGauge{}
	raw, err := os.ReadFile("/proc/stat")
	if err != nil {
		return g
	}
	line, _, _ := strings.Cut(string(raw), "\n")
	for i, text := range strings.Fields(line) {
		ticks, err := strconv.ParseFloat(text, 64)
		switch {
		case i == 0 || err != nil || i > 8: // the label, and guest times, which user times include
		case i == 4 || i == 5: // idle, and waiting for a disk
			g.idle += ticks
		default:
			g.busy += ticks
		}
	}
	return g
}
