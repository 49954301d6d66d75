package check

import (
	"encoding/json"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/finding/notice"
)

func TestACrashIsAFindingOrIsListedWithItsExemption(t *testing.T) {
	const (
		nilPointer = "panic: runtime error: nil pointer dereference\n"
		onBadDisk  = `,"asked":true,"bad_disk":true,"actions":{"disk_broken":true}}`
		killed     = `,"asked":true,"actions":{"killed":true}}`
		exception  = `{"pattern":"java-exception","line":"Exception in thread \"a\" `
	)
	type observed = [][2]string
	for _, c := range []struct {
		name, harm, log string
		during, after   observed
		exempt          string // "" for a finding
	}{
		{name: "an exit after a disk error", harm: "fails_disk",
			exempt: "disk error: exit code 4: sync #",
			during: observed{{"exit", `{"code":4` + onBadDisk}, {"last_words", `{"lines":["sync 12"]}`}}},
		{name: "a deliberate panic", harm: "fails_disk", log: "panic: no sync\n",
			during: observed{{"exit", `{"code":2` + onBadDisk}}, exempt: "disk error: no sync"},
		{name: "a nil pointer after a disk error", harm: "fails_disk", log: nilPointer,
			during: observed{{"exit", `{"code":2` + onBadDisk}}},
		{name: "a nil pointer on damaged files", harm: "shortens_files", log: nilPointer,
			during: observed{{"exit", `{"code":2` + onBadDisk}},
			exempt: "damaged files: runtime error: nil pointer dereference"},
		{name: "a nil pointer after the files were repaired", harm: "shortens_files", log: nilPointer,
			after: observed{{"exit", `{"code":2` + onBadDisk}}},
		{name: "an exit during the boot", harm: "cuts_links",
			after: observed{{"boot_restart", `{"code":3}`}}, exempt: "boot restart: exit code 3"},
		{name: "SIGSEGV after a disk error", harm: "fails_disk",
			during: observed{{"exit", `{"code":139` + onBadDisk}}},
		{name: "SIGBUS after a disk error", harm: "fails_disk",
			during: observed{{"exit", `{"code":135` + onBadDisk}}, exempt: "disk error: exit code 135"},
		{name: "an exception after a disk error", harm: "fails_disk",
			after: observed{{"alarm", exception + `IOException"}`}}, exempt: "disk error: IOException"},
		{name: "a null pointer in Java", harm: "fails_disk",
			after: observed{{"alarm", exception + `NullPointerException"}`}}},
		{name: "an exception in a process that got no error", harm: "fails_disk",
			after: observed{{"alarm", exception + `IOException"}`}, {"disk_worked", "{}"}}},
		{name: "the same process is killed later", harm: "fails_disk", after: observed{
			{"alarm", exception + `IOException"}`}, {"exit", `{"code":137,"disk_worked":true` + killed}}},
		{name: "a survivor that got no error", harm: "fails_disk",
			during: observed{{"left_running", "{}"}},
			after:  observed{{"exit", `{"code":1,"disk_worked":true}`}}},
		{name: "SIGSEGV during a shutdown", harm: "ends_process", exempt: "shutdown: exit code 139",
			during: observed{{"exit", `{"code":139,"asked":true,"actions":{"terminated":true}}`}}},
		{name: "a parent aborts when its child is killed", harm: "ends_process",
			during: observed{{"exit", `{"code":134` + killed}}, exempt: "kill: exit code 134"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &run{}
			see := func(all observed) {
				for _, o := range all {
					r.wait(10).see(o[0], "n1", o[1])
				}
			}
			r.harm(c.harm, func() { see(c.during) })
			see(c.after)
			res := NodeHealth{}.Check(t.Context(), &Input{History: &r.h,
				Promises: Promises{Nodes: []string{"n1"}},
				Dir:      fstest.MapFS{"nodes/n1.log": {Data: []byte(c.log)}}})
			var details notice.ExemptCrashes
			_ = json.Unmarshal(res.Details, &details) // there are none without an exemption
			var got, want []string
			for _, n := range details.Exempt {
				got = append(got, n.Key())
			}
			verdict := Invalid
			if c.exempt != "" {
				verdict, want = Valid, []string{c.exempt}
			}
			if res.Validity != verdict || !slices.Equal(got, want) {
				t.Errorf("got %v with the exemptions %q, want %v with %q", res.Validity, got, verdict, want)
			}
		})
	}
}
