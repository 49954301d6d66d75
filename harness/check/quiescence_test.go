package check

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
)

// measured returns usage samples of n1, one per second: one second of work, then idle seconds. Each
// sample has the number of CPUs used, the KiB sent, and the number of disk syncs.
func measured(work [3]float64, idle ...[3]float64) fstest.MapFS {
	var b strings.Builder
	var sum [3]float64
	line := func(second int, is string) {
		fmt.Fprintf(&b, `{"time_ns":%d,"node":"n1"%s,"cpu_ns":%.0f,"sent_bytes":%.0f,"syncs":%.0f}`+"\n",
			time.Duration(second)*time.Second, is, sum[0]*1e9, sum[1]*1024, sum[2])
	}
	line(0, "")
	for i, used := range append([][3]float64{work}, idle...) {
		for k := range sum {
			sum[k] += used[k]
		}
		if i == 0 {
			line(1, "")
		} else {
			line(i+1, `,"idle":true`)
		}
	}
	return fstest.MapFS{nodeusage.File: {Data: []byte(b.String())}}
}

// growing returns usage samples of n1, whose files grow by 1 MiB in each idle second.
func growing(seconds int) fstest.MapFS {
	var data []byte
	for i := range seconds + 1 {
		data = fmt.Appendf(data, `{"time_ns":%d,"node":"n1","idle":%v,"memory_bytes":1,"disk_bytes":%d}`,
			time.Duration(i)*time.Second, i > 0, i<<20)
	}
	return fstest.MapFS{nodeusage.File: {Data: data}}
}

// restCases returns runs with measurements of an idle node.
func restCases() []checkCase {
	p := Promises{Nodes: []string{"n1"}, RecoveryLimit: 3 * time.Second}
	work, calm := [3]float64{0.3, 300, 60}, [3]float64{0.01, 5, 0}
	always := func(used [3]float64, seconds int) (all [][3]float64) {
		for range seconds {
			all = append(all, used)
		}
		return all
	}
	return []checkCase{
		{name: "no measurements", want: NotObservable, promises: p, files: fstest.MapFS{}},
		{name: "no limit", want: NotObservable, files: measured(work, calm)},
		{name: "never idle", want: NotObservable, promises: p, files: measured(work)},
		{name: "it goes idle", want: Valid, promises: p, files: measured(work, calm)},
		{name: "it had something to finish", want: Valid, promises: p,
			files: measured(work, append(always([3]float64{1, 5, 0}, 4), calm)...)},
		{name: "it stays busy", want: Invalid, promises: p, says: "n1 kept using 1.0 CPUs",
			files: measured(work, always([3]float64{1, 5, 0}, 4)...)},
		{name: "not for long enough", want: Valid, promises: p,
			files: measured(work, always([3]float64{1, 5, 0}, 2)...)},
		{name: "its files keep growing", want: Invalid, promises: p, files: growing(16),
			says: "n1 increased its disk use from 0 KiB to 16 MiB in 16 s"},
		{name: "its files grow briefly", want: Valid, promises: p, files: growing(10)},
		{name: "it keeps sending", want: Invalid, promises: p, says: "sending 5000 KiB a second",
			files: measured(work, always([3]float64{0.1, 5000, 0}, 4)...)},
		{name: "it keeps syncing", want: Invalid, promises: p,
			says:  "syncing its disk 500 times a second",
			files: measured(work, always([3]float64{0.1, 5, 500}, 4)...)},
		{name: "it uses no more than under load", want: Valid, promises: p,
			files: measured([3]float64{1, 300, 60}, always([3]float64{1, 300, 60}, 4)...)},
	}
}

func TestRest(t *testing.T) {
	testChecker(t, Rest{}, restCases())
}
