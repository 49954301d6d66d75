package check

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestProcessThatOutlivedADiskErrorMayGiveUp(t *testing.T) {
	exits := func(node string, codes ...int) func(*run) {
		return func(r *run) {
			r.harm("fails_disk", func() { r.see("left_running", "n1", "{}") })
			for _, code := range codes {
				r.wait(9000).see("exit", node, fmt.Sprintf(`{"code":%d}`, code))
			}
		}
	}
	testChecker(t, NodeHealth{}, []checkCase{
		{name: "it exits", run: exits("n1", 1), want: Valid},
		{name: "the next process exits", run: exits("n1", 1, 1), want: Invalid},
		{name: "another node exits", run: exits("n2", 1), want: Invalid},
		{name: "a segmentation fault", run: exits("n1", 139), want: Invalid},
		{name: "a runtime error", run: exits("n1", 2), want: Invalid,
			promises: Promises{Nodes: []string{"n1"}},
			files: fstest.MapFS{"nodes/n1.log": {Data: []byte(
				"panic: runtime error: index out of range\n\ngoroutine 1 [running]:\n")}}},
	})
}

func TestOutageAfterADiskErrorNamesTheKey(t *testing.T) {
	testChecker(t, Availability{}, []checkCase{{name: "stuck",
		run: func(r *run) {
			r.see("left_running", "n1", "{}").askAndFail("n1", "read", "a", 11)
			r.ask(0, "n1", "read", "a", history.Ok).h.Header.Nodes = []string{"n1"}
		},
		promises: Promises{Nodes: []string{"n1"}, AvailabilityLimit: time.Second},
		want:     Invalid, says: "restart_after_disk_error"}})
}
