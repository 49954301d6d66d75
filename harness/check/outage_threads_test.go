package check

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestOutageQuotesDeadThreads(t *testing.T) {
	for _, c := range []struct{ name, log, want string }{
		{"Python: the message follows the stack", "ready\n" +
			"Exception in thread Thread-1 (tick):\n" +
			"Traceback (most recent call last):\n" +
			"  File \"store.py\", line 7, in add\n" +
			"    self.file[at:] = entry\n" +
			"IndexError: wrong size\nbye\n",
			"Line 2 of n1's log:\n  IndexError: wrong size, in add"},
		{"Java: the message is in the line", "Exception in thread \"log\" java.io.IOException: closed\n" +
			"\tat Log.write(Log.java:9)\nbye\n",
			"Line 1 of n1's log:\n  Exception in thread \"log\" java.io.IOException: closed"},
		{"Rust", "thread 'raft' (12) panicked at src/log.rs:9:5:\nindex out of bounds\nnote: run with\n",
			"Line 1 of n1's log:\n  thread 'raft' (12) panicked at src/log.rs:9:5: " +
				"index out of bounds"},
		{"with time stamps of a container engine",
			"2026-01-02T03:04:05.000000006Z Exception in thread T:\n" +
				"2026-01-02T03:04:05.000000007Z Traceback (most recent call last):\n" +
				"2026-01-02T03:04:05.000000007Z   File \"a.py\", line 1, in run\n" +
				"2026-01-02T03:04:05.000000008Z KeyError: 7\n",
			"Line 1 of n1's log:\n  KeyError: 7, in run"},
		{"the log ends in the stack", "Exception in thread T:\nTraceback (most recent call last):\n",
			"Line 1 of n1's log:\n  Exception in thread T:"},
		{"a program that only mentions one", "no Exception in thread T so far\n", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &run{h: history.History{Complete: true}}
			for range 11 {
				r.ask(0, "n1", "read", "a", history.Fail).wait(90)
			}
			r.ask(0, "n1", "read", "a", history.Ok)
			in := &Input{
				History:  &r.h,
				Promises: Promises{Nodes: []string{"n1", "n2"}, AvailabilityLimit: time.Second},
				Dir:      fstest.MapFS{"nodes/n1.log": {Data: []byte(c.log)}, "nodes/n2.log": {}},
			}
			res := Availability{}.Check(t.Context(), in)
			if len(res.Findings) != 1 {
				t.Fatalf("got %v, want one finding", res.Findings)
			}
			_, got, _ := strings.Cut(res.Findings[0].Text, "no error is recorded")
			if got = strings.TrimSpace(got); got != c.want {
				t.Errorf("got  %q\nwant %q", got, c.want)
			}
			if res := (NodeHealth{}).Check(t.Context(), in); res.Validity != Valid {
				t.Errorf("the thread alone is %s, want valid", res.Validity)
			}
		})
	}
}
