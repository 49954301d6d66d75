package check

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
)

func TestAlarmsInLogFiles(t *testing.T) {
	const (
		terminated = `{"code":143,"asked":true,"terminated":true,"actions":{"terminated":true}}`
		crashed    = `{"code":2,"asked":true,"terminated":true,"actions":{"terminated":true}}`
		race       = "WARNING: DATA RACE"
	)
	log := func(text string) fstest.MapFS { return fstest.MapFS{"nodes/n1.log": {Data: []byte(text)}} }
	logs := func(pattern, line string) func(*run) {
		return func(r *run) {
			r.see("alarm", "n1", fmt.Sprintf(`{"pattern":%q,"line":%q,"file":"/a.log"}`, pattern, line))
		}
	}
	stops := func(alarm func(*run), exit string) func(*run) {
		return func(r *run) { r.harm("ends_process", func() { alarm(r); r.see("exit", "n1", exit) }) }
	}
	one, banner := Promises{Nodes: []string{"n1"}}, log("started\n")
	throws, panics := logs("java-exception", `Exception in thread "a"`), logs("go-panic", "panic: x")
	testChecker(t, NodeHealth{}, []checkCase{
		{name: "an exception", want: Invalid, promises: one, files: banner, run: throws, says: "/a.log"},
		{name: "an exception in a shutdown", want: Valid, promises: one, files: banner,
			run: stops(throws, terminated)},
		{name: "a race in a shutdown", want: Invalid, promises: one, files: banner,
			run: stops(logs("go-race", race), terminated)},
		{name: "a panic of a child", want: Invalid, promises: one, files: banner, run: panics},
		{name: "a panic in a shutdown, as on standard error", want: Invalid, promises: one,
			files: banner, run: stops(panics, crashed)},
		{name: "a panic on a broken disk", want: Valid, promises: one, files: banner,
			run: func(r *run) {
				r.harm("fails_disk", func() {
					panics(r)
					r.see("exit", "n1", `{"code":2,"asked":true,"actions":{"disk_broken":true}}`)
				})
			}},
	})
}

func TestUnreadLogFilesNarrowThePromise(t *testing.T) {
	for why, isNarrow := range map[string]bool{"": false, "it grew too fast": true} {
		r := &run{}
		r.see("log_files", "n1", fmt.Sprintf(`{"log_files":{"/a.log":%q}}`, why))
		res := NodeHealth{}.Check(t.Context(), &Input{History: &r.h,
			Promises: Promises{Nodes: []string{"n1"}}, Dir: fstest.MapFS{"nodes/n1.log": {}}})
		if strings.Contains(res.Property, "panicked") == isNarrow ||
			strings.Contains(strings.Join(res.Notes, ""), "/a.log") != isNarrow {
			t.Errorf("%q: got %q and %q", why, res.Property, res.Notes)
		}
	}
}
