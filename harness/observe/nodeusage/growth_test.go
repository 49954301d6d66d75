package nodeusage

import (
	"math"
	"testing"
	"time"
)

// curve is an amount by the seconds of a run, in which clients stop after workSeconds.
type curve func(at float64) float64

const workSeconds = 30.4

// steps rises by size every period, from the second from until the second to.
func steps(size, period, from, to float64) curve {
	return func(at float64) float64 { return size * math.Floor(max(min(at, to)-from, 0)/period) }
}

// extra is what a node uses in addition to a healthy node.
type extra struct {
	disk, memory, descriptors, received curve
	heap                                int64 // allocated from the start
	starved                             bool  // it waits for a CPU for half of the time
}

// watch measures a node as the harness does, and returns the samples and the idle seconds.
func (e extra) watch(limit time.Duration) (all []Sample, idle float64) {
	measure := func(at float64) time.Duration {
		plus := func(c curve, healthy float64) int64 {
			if c != nil {
				healthy += c(at)
			}
			return int64(healthy)
		}
		data, now := 10*kib*min(at, workSeconds), time.Duration(at*float64(time.Second))
		all = append(all, Sample{Time: now, Idle: at > workSeconds,
			Disk: new(plus(e.disk, 64*mib+data)), Memory: plus(e.memory, 20*mib+8*data),
			Allocated:   max(e.heap, plus(e.memory, 20*mib+8*data)),
			Descriptors: new(plus(e.descriptors, 30)), Received: plus(e.received, 3*data+2*kib*at)})
		if e.starved {
			all[len(all)-1].Waited = now / 2
		}
		return now
	}
	for at := 0.0; at < workSeconds; at++ {
		measure(at)
	}
	measure(workSeconds)
	for idle = 0.1; ; idle++ {
		if now := measure(workSeconds + idle); !NeedsWatching(all, now, limit) {
			return all, idle
		}
	}
}

func TestOnlyUnexplainedGrowthIsALeak(t *testing.T) {
	const limit, ever = 20 * time.Second, 1e6
	sawtooth := func(at float64) float64 { return 3 * mib * math.Mod(max(at-10, 0), 12) }
	for _, c := range []struct {
		name    string
		node    extra
		want    string  // a resource, "note" or ""
		longest float64 // bounds the idle seconds
	}{
		{"a healthy node", extra{}, "", 0.1},
		{"abandoned snapshots", extra{disk: steps(500*kib, 0.2, 6, ever)}, "disk use", 21},
		{"a file every four seconds", extra{disk: steps(mib, 4, 5, ever)}, "disk use", 25},
		{"a slow disk leak", extra{disk: steps(32*kib, 1, 6, ever)}, "disk use", 21},
		{"a flood from the start", extra{disk: steps(mib, 1, 0, ever)}, "disk use", 21},
		{"a leak that begins at the end", extra{disk: steps(mib, 0.05, 30, ever)}, "disk use", 21},
		{"it always writes a little", extra{disk: steps(20*kib, 1, 0, ever)}, "", 0.1},
		{"it always writes more", extra{disk: steps(200*kib, 1, 0, ever)}, "note", 7},
		{"it preallocates a file", extra{disk: steps(64*mib, 30.45, 0, 31)}, "", 2.2},
		{"its work ends within the limit", extra{disk: steps(mib, 1, 20, 48)}, "", 29},
		{"it compacts regularly", extra{disk: sawtooth}, "", 5},
		{"it catches up",
			extra{disk: steps(2*mib, 1, 20, ever), received: steps(mib, 1, 20, ever)}, "note", 7},
		{"it compacts large data", extra{received: steps(60*mib, 1, 5, 6),
			disk: steps(mib, 1, 20, 80)}, "", 76},
		{"a memory leak", extra{memory: steps(mib, 0.5, 6, ever)}, "memory", 21},
		{"a leak on a busy machine", extra{memory: steps(mib, 0.5, 6, ever), starved: true},
			"memory", 41},
		{"a backlog on a busy machine", extra{memory: steps(mib, 0.5, 6, 55), starved: true}, "", 40},
		{"a slow memory leak", extra{memory: steps(400*kib, 1, 6, ever)}, "memory", 70},
		{"as slow as the garbage of status requests", extra{memory: steps(150*kib, 1, 6, ever)}, "", 7},
		{"its heap doubles", extra{memory: steps(600*kib, 1, 25, 60)}, "", 47},
		{"it fills a young generation",
			extra{memory: steps(4*mib, 1, 6, ever), heap: 1 << 30}, "note", 7},
		{"it always makes garbage", extra{memory: steps(700*kib, 1, 0, ever)}, "note", 7},
		{"it collects garbage", extra{memory: sawtooth}, "", 5},
		{"a socket every 2 s", extra{descriptors: steps(1, 2, 0, ever)}, "file descriptors", 35},
		{"it warms up after a restart", extra{memory: func(at float64) float64 {
			return steps(-15*mib, 27, 0, 27)(at) + steps(5*mib, 1, 27, 30)(at)
		}}, "", 1.2},
		{"a pool fills slowly", extra{descriptors: steps(1, 2, 10, 56)}, "", 38},
	} {
		all, idle := c.node.watch(limit)
		got := ""
		if leaks := Leaks(all, limit); len(leaks) > 0 {
			got = string(leaks[0].Of)
		} else if len(Notes(all, 0)) > 0 {
			got = "note"
		}
		if got != c.want || idle > c.longest {
			t.Errorf("%s: got %q after %.1f s, want %q within %.1f s", c.name, got, idle, c.want, c.longest)
		}
	}
}
