package check

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

func TestChildCrashes(t *testing.T) {
	const (
		line  = "server process (PID 9) was terminated by signal 6: Aborted"
		crash = "a process died of SIGABRT"
	)
	sees := func(f, value string) func(*run) { return func(r *run) { r.see(f, "n1", value) } }
	kernel := sees("alarm",
		`{"pattern":"fatal-signal","line":"the kernel reports that process 9 (db) died of SIGABRT"}`)
	logged := sees("alarm", `{"pattern":"fatal-signal","line":"`+line+`"}`)
	then := func(next func(*run)) func(*run) { return func(r *run) { kernel(r); next(r.wait(1500)) } }
	under := func(harm string, do func(*run)) func(*run) {
		return func(r *run) { r.harm(harm, func() { do(r) }) }
	}
	for _, c := range []struct {
		name, alarms, log, summary string
		run                        func(*run)
		want                       []string // the message of each finding
	}{
		{name: "the kernel saw it", run: kernel, want: []string{crash}},
		{name: "the log has it", run: logged, want: []string{crash}},
		{name: "both have it", run: then(logged), want: []string{crash}},
		{name: "a launcher exits with its child", run: then(sees("exit", `{"code":134}`)),
			want: []string{"exit code 134"}},
		{name: "a later exit is another failure", want: []string{"exit code 1", crash},
			run: func(r *run) { kernel(r); r.wait(9000).see("exit", "n1", `{"code":1}`) }},
		{name: "a panic says why it aborted", run: kernel, log: "panic: gap\n", want: []string{"gap"}},
		{name: "the system has a pattern for it", run: kernel, log: line + "\n",
			alarms: `{"patterns":[{"name":"crash","match":"signal 6"}]}`,
			want:   []string{cause.Stable(line)}},
		{name: "a partition is no excuse", run: under("cuts_links", kernel), want: []string{crash}},
		{name: "a failing disk is an excuse", run: under("fails_disk", kernel)},
		{name: "a full disk is an excuse", run: under("fills_disk", logged)},
		{name: "a power failure is an excuse", run: under("loses_data",
			then(sees("exit", `{"code":137,"asked":true,"actions":{"killed":true}}`)))},
		{name: "it is turned off", run: then(sees("child_processes", `{}`)),
			alarms: `{"off":["fatal-signal"]}`, summary: "not watched (alarms.off)"},
		{name: "the kernel cannot tell", run: sees("child_processes", `{"unwatched":"old"}`),
			summary: "only in the logs (old)"},
		{name: "an old run claims nothing", run: func(*run) {}, summary: "1 log read"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &run{}
			c.run(r)
			res := NodeHealth{}.Check(t.Context(), &Input{History: &r.h,
				Promises: Promises{Nodes: []string{"n1"}, Alarms: []byte(c.alarms)},
				Dir:      fstest.MapFS{"nodes/n1.log": {Data: []byte(c.log)}}})
			got := patternsOf(res)
			if !slices.Equal(got, c.want) || !strings.HasSuffix(res.Summary, c.summary) {
				t.Errorf("got %q and the summary %q, want %q and %q", got, res.Summary, c.want, c.summary)
			}
		})
	}
}

func TestAnExemptChildCrashCountsOnce(t *testing.T) {
	r := &run{}
	r.harm("fails_disk", func() {
		r.see("alarm", "n1", `{"pattern":"fatal-signal","line":"process 9 (db) died of SIGABRT"}`)
		r.see("alarm", "n1", `{"pattern":"fatal-signal","line":"process 9 (db) died of SIGABRT"}`)
	})
	res := NodeHealth{}.Check(t.Context(), &Input{History: &r.h,
		Promises: Promises{Nodes: []string{"n1"}}, Dir: fstest.MapFS{"nodes/n1.log": {}}})
	if !strings.Contains(string(res.Details), `"count":1`) {
		t.Errorf("got %s, want one exempt crash", res.Details)
	}
}
