package logalarm

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
)

// alarmsIn returns the name and the text of each alarm in a log.
func alarmsIn(s *Set, log string) (all []string) {
	stream := s.Stream()
	for line := range strings.SplitSeq(log, "\n") {
		for _, a := range stream.Next([]byte(line)) {
			if !a.Amends {
				all = append(all, a.Name+": "+Quote(a.Text))
			}
		}
	}
	return all
}

func TestAlarmsAreFoundAnywhereInALine(t *testing.T) {
	const trace = "\ngoroutine 57 [running]:\nmain.put()\n\tmain.go:8 +0x1c"
	const printed = "\ngoroutine 5 [running]:\nruntime/debug.Stack()\n\tstack.go:26 +0x5e\n"
	for name, c := range map[string]struct{ log, want string }{
		"recovered by net/http": {"2026/01/02 http: panic serving 10.0.0.2:4: no index" + trace,
			"go-panic-logged: http: panic serving 10.0.0.2:4: no index"},
		"recovered by the HTTP/2 server, in JSON": {
			`{"level":"warn","msg":"http2: panic serving a: boom\ngoroutine 5 [running]:\n"}`,
			"go-panic-logged: http2: panic serving a: boom"},
		"Go in the middle of a line": {"INFO applying panic: index went back\n" + trace,
			"go-panic-logged: panic: index went back"},
		"a runtime error without a trace": {"store | panic: runtime error: slice bounds",
			"go-panic-logged: panic: runtime error: slice bounds"},
		"Go in a record of a supervisor": {`{"stream":"stderr","log":"panic: no log\n"}`,
			"go-panic-logged: panic: no log"},
		"a record with the trace of a panic": {`{"msg":"rpc","stack":"a()\npanic({0x1, 0x2})"}`,
			`go-panic-logged: {"msg":"rpc","stack":"a()\npanic({0x1, 0x2})"}`},
		"a crash is one alarm": {
			"panic: runtime error: a [recovered]\n\tpanic: runtime error: a\n" + trace,
			"go-panic: panic: runtime error: a [recovered]"},
		"a crash that a logger announces": {`{"level":"panic","msg":"a"}` + "\npanic: a\n" + trace,
			"go-panic: panic: a"},
		"Rust in the middle of a line": {"INFO applied thread 'w' panicked at src/a.rs:8:9:",
			"rust-panic: thread 'w' panicked at src/a.rs:8:9:"},
		"Rust in JSON": {`{"fields":{"message":"panicked at src/a.rs:8:9:\nwent back"}}`,
			"rust-panic: panicked at src/a.rs:8:9: went back"},
		"Java in logfmt": {`level=error msg="Exception in thread \"raft\" a.B: c\n\tat a.D"`,
			`java-exception: Exception in thread "raft" a.B: c`},
		"a middleware": {"[Recovery] panic recovered:\nPUT /k", "go-panic-logged: panic recovered:"},
		"a prefix on every line": {"kvd[2]: panic: out of range\nkvd[2]: goroutine 9 [running]:",
			"go-panic-logged: panic: out of range"},
		"the trace in the same line": {`msg="[PANIC] nil map goroutine 5 [running]:"`,
			"go-panic-logged: " + `msg="[PANIC] nil map goroutine 5 [running]:"`},
		"a task of tokio": {`ended error=JoinError::Panic(Id(4), "a")`,
			`rust-panic: JoinError::Panic(Id(4), "a")`},
		"tracing-panic": {`{"panic.payload":"no log"}`, `rust-panic: panic.payload":"no log"}`},
		"a handler of Java": {"ERROR Uncaught exception in thread 'io':",
			"java-exception: Uncaught exception in thread 'io':"},
		"counters":                  {`{"panics_recovered":0,"panic":false,"msg":"panic recovery is on"}`, ""},
		"a race after other output": {"..WARNING: DATA RACE", "go-race: WARNING: DATA RACE"},
		"a setting":                 {`on panic: restart` + "\n" + `{"mode":"no panic: go on"}`, ""},
		"a trace without a panic":   {"slow request" + trace, ""},
		"a stack without a panic":   {"WARN no panic so far" + printed + "main.put()", ""},
		"a stack during a panic": {"PANIC in put" + printed + "panic({0x1, 0x2})",
			"go-panic-logged: PANIC in put"},
		"any other stack":          {"PANIC in put" + trace, "go-panic-logged: PANIC in put"},
		"a trace long after":       {"will not panic\na\nb\nc\nd" + trace, ""},
		"an error that is handled": {`{"error":"fatal error: no such table, no panic"}`, ""},
	} {
		s, err := Of(nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(alarmsIn(s, c.log), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhatAClientWroteIsNoAlarm(t *testing.T) {
	s, err := Of(nil)
	if err != nil {
		t.Fatal(err)
	}
	const rust, goroutine = "thread 'a' panicked at b.rs:1:2:\nvalue 7", "\ngoroutine 1 [running]:"
	value, err := json.Marshal([]string{rust, "panic: by a client" + goroutine})
	if err != nil {
		t.Fatal(err)
	}
	log := "put panic: by a client" + goroutine + "\nput " + rust + "\n" + `{"put":` + string(value) +
		"}\nget WARNING: DATA RACE 8 in 3 ms\nthread 'a' panicked at c.rs:1:2:"
	if got := alarmsIn(s, log); len(got) != 5 {
		t.Fatalf("before clients wrote them, got %q, want 5 alarms", got)
	}
	s.RecordWritten(&history.Op{Type: history.Invoke, Key: "WARNING: DATA RACE 1", Value: value})
	want := []string{"rust-panic: thread 'a' panicked at c.rs:1:2:"}
	if diff := cmp.Diff(alarmsIn(s, log), want); diff != "" {
		t.Errorf("alarms (-got +want):\n%s", diff)
	}
}
