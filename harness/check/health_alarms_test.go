package check

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
)

// harm injects a fault with one harm into n1, calls during, and heals the fault.
func (r *run) harm(harm string, during func()) {
	step := func(action, outcome string) {
		op := history.Op{Process: history.Nemesis, Type: history.Invoke, F: "fault",
			Value: fmt.Appendf(nil, `{"step":1,"action":%q,"harms":[%q]}`, action, harm)}
		r.add(op)
		op.Type = history.Info
		op.Value = fmt.Appendf(nil, `{"step":1,"action":%q,"outcome":%q,"nodes":["n1"],"harms":[%q]}`,
			action, outcome, harm)
		r.add(op)
	}
	step("inject", "installed")
	r.wait(100)
	during()
	r.wait(100)
	step("heal", "healed")
}

func TestAlarms(t *testing.T) {
	const (
		rust       = "thread 'raft' panicked at log.rs:9:5:"
		memory     = "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60\n"
		killed     = `{"code":137,"asked":true,"actions":{"killed":true}}`
		terminated = `{"code":143,"asked":true,"terminated":true,"actions":{"terminated":true}}`
	)
	log := func(text string) fstest.MapFS { return fstest.MapFS{"nodes/n1.log": {Data: []byte(text)}} }
	with := func(alarms string) Promises {
		return Promises{Nodes: []string{"n1"}, Alarms: []byte(alarms)}
	}
	one, quiet := with(""), log("")
	panics := func(r *run) { r.see("alarm", "n1", `{"pattern":"rust-panic","line":"`+rust+`"}`) }
	asserts := func(r *run) { r.see("alarm", "n1", `{"pattern":"antithesis","line":"always"}`) }
	// ends prints an alarm, and ends the process.
	ends := func(alarm func(*run), exit string) func(*run) {
		return func(r *run) { r.harm("ends_process", func() { alarm(r); r.see("exit", "n1", exit) }) }
	}
	under := func(harm string, alarm func(*run)) func(*run) {
		return func(r *run) { r.harm(harm, func() { alarm(r) }) }
	}
	testChecker(t, NodeHealth{}, []checkCase{
		{name: "a panic of a thread is shown with its message", want: Invalid, promises: one,
			run: panics, files: log(rust + "\nboom\n"), says: rust + " boom"},
		{name: "the assertions cannot be read", want: Unknown, promises: one,
			files: log(antithesis.Unreadable + "permission denied\n"), says: "permission denied"},
		{name: "the history is enough", want: Invalid, promises: one, run: panics, says: rust},
		{name: "a panic after the end of the history", want: Valid, promises: one, files: log(rust)},
		{name: "a partition is no excuse", want: Invalid, promises: one, files: quiet,
			run: under("cuts_links", panics)},
		{name: "a kill is no excuse", want: Invalid, promises: one, files: quiet,
			run: ends(panics, killed)},
		{name: "a shutdown excuses a panic", want: Valid, promises: one, files: quiet,
			run: ends(panics, terminated)},
		{name: "a shutdown does not excuse an assertion", want: Invalid, promises: one, files: quiet,
			run: ends(asserts, terminated)},
		{name: "a panic before a shutdown", want: Invalid, promises: one, files: quiet,
			run: func(r *run) { panics(r); ends(func(*run) {}, terminated)(r.wait(10)) }},
		{name: "a panic of the next process", want: Invalid, promises: one, files: quiet,
			run: func(r *run) { ends(func(*run) {}, terminated)(r); panics(r.wait(3000)) }},
		{name: "a removed node shuts down", want: Valid, promises: one, files: quiet,
			run: func(r *run) {
				r.h.Header.Nodes = []string{"n1", "n2"}
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				panics(r.wait(10))
			}},
		{name: "a memory limit excuses a panic", want: Valid, promises: one, files: quiet,
			run: under("limits_memory", panics)},
		{name: "a broken disk excuses an assertion", want: Valid, promises: one, files: quiet,
			run: under("fails_disk", asserts)},
		{name: "a broken disk excuses its process later", want: Valid, promises: one, files: quiet,
			run: func(r *run) { r.harm("fails_disk", func() {}); panics(r.wait(9000)) }},
		{name: "a broken disk does not excuse a later process", want: Invalid, promises: one,
			files: quiet, run: func(r *run) {
				r.harm("fails_disk", func() {})
				panics(r.wait(10).see("exit", "n1", killed).wait(9000))
			}},
		{name: "a broken disk does not excuse a memory error", want: Invalid, promises: one,
			files: log(memory), says: "heap-use-after-free",
			run: under("fails_disk", func(r *run) { r.see("exit", "n1", `{"code":1,"bad_disk":true}`) })},
		{name: "a pattern of the header", want: Invalid, files: log("ok\nbad sum 7\n"),
			promises: with(`{"patterns":[{"name":"sum","match":"bad sum"}]}`), says: "Line 2"},
		{name: "a pattern that is off", want: Valid, files: log(strings.Repeat(memory, 9)),
			promises: with(`{"off":["asan"]}`)},
		{name: "a wrong header", want: Unknown, files: quiet, promises: with(`{"ignore":["("]}`),
			says: "header"},
	})
}
