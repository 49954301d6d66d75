package run

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// softMemoryLimit is how much memory checking may take before the garbage collector works harder. A
// history of a million operations fits into it, and so a small CI machine can check one.
const softMemoryLimit = 850 << 20

// limitMemory sets the soft memory limit of the Go runtime, unless the user has set GOMEMLIMIT.
func limitMemory() {
	if debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(softMemoryLimit)
		adjustAfterCollection()
	}
}

// adjustAfterCollection keeps the limit a quarter above the live heap, after each garbage
// collection. With less headroom the collector would run all the time.
func adjustAfterCollection() {
	// The cleanup of an unreachable object runs after the next collection.
	type garbage struct{ _ *int }
	runtime.AddCleanup(&garbage{}, func(struct{}) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		debug.SetMemoryLimit(max(softMemoryLimit, int64(live[0].Value.Uint64()/4*5)))
		adjustAfterCollection()
	}, struct{}{})
}
