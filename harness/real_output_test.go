package harness

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/triage/former"
)

const realOutputDir = "nodelog/logrecord/testdata"

// realOutput returns what a small program has printed, and its exit code.
func realOutput(t *testing.T, name string) (log string, code int) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(realOutputDir, "output", name+".txt"))
	if err != nil {
		t.Fatal(err)
	}
	end := strings.LastIndex(strings.TrimSpace(string(raw)), "\n") + 1
	if code, err = strconv.Atoi(strings.TrimSpace(string(raw[end:]))); err != nil {
		t.Fatal(err)
	}
	return string(raw[:end]), code
}

// failuresOf returns the messages of the failures of a node that prints log, and then exits unless
// code is 0. A message that a release gave instead follows in brackets.
func failuresOf(t *testing.T, changes sut.Alarms, log string, code int, withLogs bool) string {
	t.Helper()
	patterns, err := logalarm.New(changes)
	if err != nil {
		t.Fatal(err)
	}
	h := &history.History{Complete: true}
	encode := func(value any) []byte {
		raw, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	r := newAlarmReader(patterns, nil)
	for line := range strings.Lines(log) {
		r.read("n1", []byte(strings.TrimSuffix(line, "\n")))
	}
	for len(r.found) > 0 {
		h.Ops.Append(observation(1e9, logalarm.Observation, "n1", <-r.found))
	}
	if code != 0 {
		h.Ops.Append(observation(1e9, "exit", "n1",
			map[string]any{"code": code, "lines": logexcerpt.LastLines([]byte(log))}))
	}
	in := &check.Input{History: h,
		Promises: check.Promises{Nodes: []string{"n1"}, Alarms: encode(changes)}}
	if withLogs {
		in.Dir = fstest.MapFS{"nodes/n1.log": {Data: []byte(log)}}
	}
	var all []cause.Finding
	for _, f := range (check.NodeHealth{}).Check(t.Context(), in).Findings {
		all = append(all, cause.Finding{Class: f.Class, Node: f.Node, Time: f.Time,
			Exit: (*cause.Exit)(f.Exit), Log: (*cause.LogQuote)(f.Log)})
	}
	var names []string
	slices.SortStableFunc(all,
		func(a, b cause.Finding) int { return strings.Compare(a.Class, b.Class) })
	formerMessages := former.Messages(all, nil)
	for i, m := range cause.Messages(all, nil) {
		if was := formerMessages[i].Pattern; was != m.Pattern && was != "" {
			m.Pattern += " [was " + was + "]"
		}
		if !slices.Contains(names, m.Pattern) {
			names = append(names, m.Pattern)
		}
	}
	return strings.Join(names, " AND ")
}

// realFailures returns the expected result of [failuresOf] for each output.
func realFailures(t *testing.T) map[string]string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(realOutputDir, "failures.txt"))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	for line := range strings.Lines(string(raw)) {
		name, failures, _ := strings.Cut(strings.TrimSpace(line), " ")
		want[name] = strings.TrimSpace(failures)
	}
	return want
}

func TestRealOutputGetsItsNames(t *testing.T) {
	files, err := os.ReadDir(filepath.Join(realOutputDir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, file := range files {
		name := strings.TrimSuffix(file.Name(), ".txt")
		log, code := realOutput(t, name)
		got[name] = failuresOf(t, sut.Alarms{}, log, code, true)
		if strings.Contains(name, "harmless") != (got[name] == "") {
			t.Errorf("%s: got the failures %q", name, got[name])
		}
	}
	if diff := cmp.Diff(got, realFailures(t)); diff != "" {
		t.Errorf("failures (-got +want):\n%s", diff)
	}
}

func TestNamesDoNotDependOnTheRestOfTheLog(t *testing.T) {
	var harmless strings.Builder
	failures := realFailures(t)
	for _, name := range slices.Sorted(maps.Keys(failures)) {
		if log, _ := realOutput(t, name); failures[name] == "" {
			harmless.WriteString(log)
		}
	}
	for name, want := range failures {
		log, code := realOutput(t, name)
		var stamped strings.Builder
		for i, line := range slices.Collect(strings.Lines(log)) {
			fmt.Fprintf(&stamped, "2026-01-02T03:04:05.%09dZ %s", i, line)
		}
		variants := map[string]string{"after harmless output": harmless.String() + log}
		if code == 0 {
			variants["before harmless output"], variants["twice"] = log+harmless.String(), log+log
			variants["with time stamps"] = stamped.String()
		}
		want, _, _ = strings.Cut(want, " [was ")
		for variant, log := range variants {
			got, _, _ := strings.Cut(failuresOf(t, sut.Alarms{}, log, code, true), " [was ")
			if got != want {
				t.Errorf("%s %s: got %q, want %q", name, variant, got, want)
			}
		}
	}
}

func TestReportsOfSeveralLines(t *testing.T) {
	server, _ := realOutput(t, "erlang-server")
	call, _ := realOutput(t, "erlang-call")
	thread, _ := realOutput(t, "python-thread")
	aborted, _ := realOutput(t, "cpp-throw")
	prefixed := func(prefix, log string) (out string) {
		for i, line := range slices.Collect(strings.Lines(log)) {
			out += fmt.Sprintf(prefix, i*7) + line
		}
		return out
	}
	endedBy := func(reason string) string { // OTP reports the reason twice
		return strings.NewReplacer("{badmatch,false}", reason,
			"error: no match of right hand side value false", "exit: "+reason).Replace(server)
	}
	const keyError = "KeyError: 'term', in apply"
	for name, c := range map[string]struct {
		changes   sut.Alarms
		log, want string
		code      int
	}{
		"two crashes of one server": {log: server + call,
			want: "badmatch, in crash:handle_cast AND badkey, in crash:handle_call"},
		"a prefix on every line": {log: prefixed("10:00:01.%d [error] <0.25.0> ", server),
			want: "badmatch, in crash:handle_cast"},
		"a report in JSON": {log: fmt.Sprintf(`{"level":"error","msg":%q}`, server),
			want: "badmatch, in crash:handle_cast"},
		"a link to a node that is gone": {log: endedBy("noconnection")},
		"a lost node in a tuple of several lines": {
			log: endedBy("{exception,\n    {erpc,\n     noconnection},[]}")},
		"another reason in such a tuple": {want: "exception, in crash:handle_cast",
			log: strings.ReplaceAll(server, "{badmatch,false}", "{exception,\n    {erpc,\n     badarg}}")},
		"a failed match of a lost node": {want: "badmatch: noconnection, in crash:handle_cast",
			log: strings.ReplaceAll(server, "{badmatch,false}", "{badmatch,{error,noconnection}}")},
		"a lost node in the state and the stack": {want: "badmatch, in crash:handle_cast",
			log: strings.NewReplacer("term => 3", "last => {erpc,noconnection}",
				"{line,9}", "{erpc,noconnection}").Replace(server)},
		"a crash after a lost node": {want: "badkey, in crash:handle_call",
			log: endedBy("{erpc,noconnection}") + call},
		"another thread prints in between": {
			log: strings.ReplaceAll(thread, "  File", "INFO: applied\n  File"), want: keyError},
		"the pattern is off":    {changes: sut.Alarms{Off: []string{"python-exception"}}, log: thread},
		"the thread is ignored": {changes: sut.Alarms{Ignore: []string{"thread Thread-1"}}, log: thread},
		"a system's own pattern keeps its name": {log: thread,
			want: "Exception in thread Thread# (apply)",
			changes: sut.Alarms{Patterns: []sut.AlarmPattern{
				{Name: "python-exception", Match: "^Exception in thread"}}}},
		"the process exits after its thread": {log: thread + "bye\n", code: 1,
			want: keyError + " [was exit code 1: bye] AND " + keyError},
		"the abort of an earlier process": {log: aborted + "no wal\n", code: 1,
			want: "exit code 1: no wal"},
		"an abort long ago": {log: aborted + strings.Repeat("ready\n", 10), code: 134,
			want: "exit code 134"},
		"a second process with a stack": {code: 134,
			log: prefixed("10:00:%d ", "<Fatal> bad digest\n<Fatal> Received signal 6\n"+
				"<Information> ready\n<Fatal> no vote\n<Fatal> Received signal 6\n"),
			want: "<Fatal> no vote [was exit code 134]"},
		"a stack at the level of its reason": {code: 134,
			log: prefixed("10:00:%d <Fatal> ", "bad digest\nReceived signal 6\n"+
				strings.Repeat("3. raft::step() @ 0x10d6\n", 30)+"Please report this\n"),
			want: "<Fatal> bad digest [was exit code 134]"},
	} {
		for _, withLogs := range []bool{true, false} {
			if !withLogs && c.changes.Patterns != nil {
				continue // only the log shows such an alarm
			}
			if got := failuresOf(t, c.changes, c.log, c.code, withLogs); got != c.want {
				t.Errorf("%s, with logs %v: got %q, want %q", name, withLogs, got, c.want)
			}
		}
	}
}
