package logalarm

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// nameOf returns the name of the pattern that a line matches, or "".
func nameOf(s *Set, line string) string {
	if p := s.Find([]byte(line)).Pattern; p != nil {
		return p.Name
	}
	return ""
}

// TestBuiltInPatterns uses output of programs built with gcc 12 and Rust 1.95, and similar lines.
func TestBuiltInPatterns(t *testing.T) {
	s, err := Of(nil)
	if err != nil {
		t.Fatal(err)
	}
	const asan, tsan = "==21816==ERROR: AddressSanitizer: ", "WARNING: ThreadSanitizer: "
	for want, lines := range map[string][]string{
		"go-panic": {"panic: runtime error: index out of range"},
		"go-fatal": {"fatal error: concurrent map writes"},
		"go-race":  {"WARNING: DATA RACE"},
		"asan": {asan + "heap-use-after-free on address 0x602000000010 at pc 0x55d9ef2d43db",
			"==7==WARNING: MemorySanitizer: use-of-uninitialized-value",
			"==7==ERROR: HWAddressSanitizer: tag-mismatch on address 0xef",
			asan + "attempting double-free on 0x602000000010 in thread T0:",
			asan + "stack-buffer-overflow on address 0x7ffe", "\x1b[1m\x1b[31m" + asan + "unknown-crash"},
		"tsan-race":   {tsan + "data race (pid=21864)", "\x1b[1m\x1b[31m" + tsan + "data race (pid=2)"},
		"tsan-memory": {tsan + "heap-use-after-free (pid=21904)"},
		"ubsan": {"a.c:12:26: runtime error: signed integer overflow: 2147483647 + 2 cannot be",
			"/usr/include/c++/12/span:281:9: runtime error: reference binding to null pointer of type 'E'",
			"/usr/include/c++/v1/chrono:7:3: runtime error: division by zero",
			"my store/log.tpp:3:9: runtime error: index 9 out of bounds for type 'char [8]'",
			"<unknown>: runtime error: execution reached an unreachable program point",
			"(/bin/store+0x4f2): runtime error: load of misaligned address 0x61 for type 'int', which",
			"loading... a.c:1:2: runtime error: shift exponent 40 is too large for 32-bit type 'int'",
			"\x1b[1ma.c:1:2:\x1b[1m\x1b[31m runtime error: \x1b[1m\x1b[0m\x1b[1mdivision by zero",
			"/src/log.cpp:9:28: runtime error: store to null pointer of type 'volatile int'"},
		"sanitizer-crash": {asan + "SEGV on unknown address 0x000000000000 (pc 0x55fd3549c46b)",
			asan + "requested allocation size 0x200000000000", asan + "stack-overflow on address 0x7f",
			"==21893==ERROR: ThreadSanitizer: SEGV on unknown address 0x000000000000"},
		"rust-panic": {"thread '<unnamed>' (21963) panicked at r.rs:1:39:",
			"thread 'main' panicked at 'boom', src/main.rs:2:5"},
		"java-exception": {`Exception in thread "log" java.io.IOException: closed`,
			`Exception: java.lang.OutOfMemoryError thrown from the UncaughtExceptionHandler in thread "a"`},
		"": {"==21823==ERROR: LeakSanitizer: detected memory leaks",
			"SUMMARY: AddressSanitizer: 360 byte(s) leaked in 9 allocation(s).",
			"SUMMARY: AddressSanitizer: heap-use-after-free a.c:7 in main",
			"AddressSanitizer:DEADLYSIGNAL", "ThreadSanitizer: reported 1 warnings",
			tsan + "thread leak (pid=21869)", tsan + "lock-order-inversion (potential deadlock) (pid=2)",
			"a.c:1:2: runtime error: unsigned integer overflow: 0 - 1 cannot be represented",
			"a.c:1:2: runtime error: \x1b[1munsigned integer overflow: 0 - 1 cannot be represented",
			"a.c:1:2: runtime error: negation of 1 cannot be represented in type 'unsigned int'",
			"query:1:2: runtime error: division by zero", "a.go:3: runtime error: index out of range [3]",
			"server.go:12: runtime error: recovered", "script.lua:1:2: runtime error: no such key",
			"java.io.IOException: logged and handled", "Exception in thread Thread-1 (tick):",
			"WARN thread 'a' panicked at is what Rust prints"},
	} {
		for _, line := range lines {
			for _, stamp := range []string{"", "2026-01-02T03:04:05.000000006Z "} {
				if got := nameOf(s, stamp+line); got != want {
					t.Errorf("%q: got %q, want %q", stamp+line, got, want)
				}
			}
		}
	}
}

func TestOnlyFailedAssertionsAreAlarms(t *testing.T) {
	s, err := Of(nil)
	if err != nil {
		t.Fatal(err)
	}
	for fields, want := range map[string]string{
		`"always","hit":true,"must_hit":true,"condition":false`:  `always "m" is false at raft.go:7`,
		`"always","hit":true,"must_hit":false,"condition":false`: `always "m" is false at raft.go:7`,
		`"reachability","hit":true,"must_hit":false,"condition":false`: `unreachable "m" was reached` +
			" at raft.go:7",
		`"always","hit":true,"must_hit":true,"condition":true`:   "",
		`"always","hit":false,"must_hit":true,"condition":false`: "",
		`"always","hit":true`: "",
		`"always","hit":true,"condition":false,` +
			`"message":"Go application under test compiled with CGO enabled"`: "",
		`"sometimes","hit":true,"must_hit":true,"condition":false`:      "",
		`"reachability","hit":true,"must_hit":true,"condition":true`:    "",
		`"reachability","hit":false,"must_hit":false,"condition":false`: "",
	} {
		line := `{"antithesis_assert":{"location":{"file":"/src/raft.go","begin_line":7},` +
			`"details":null,"message":"m","id":"m","assert_type":` + fields + "}}"
		got := ""
		if nameOf(s, line) == "antithesis" {
			got = Quote([]byte(line))
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}

func TestChangesOfASystem(t *testing.T) {
	s, err := Parse([]byte(`{"patterns":[{"name":"rot","match":"damaged|^bad sum$"}],
		"off":["rust-panic","asan"],"ignore":["\"metrics\""]}`))
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"2026-01-02T03:04:05.000000006Z bad sum\r": "rot",
		`{"seq":1,"node":"n1","ev":"damaged"}`:     "",
		"thread 'main' panicked at a.rs:1:1:":      "",
		`Exception in thread "metrics" a.B`:        "",
		`Exception in thread "raft" a.B`:           "java-exception",

		"==1==ERROR: AddressSanitizer: heap-use-after-free": "",
	} {
		if got := nameOf(s, line); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestWrongChanges(t *testing.T) {
	for want, changes := range map[string]sut.Alarms{
		"want one of go-panic":       {Off: []string{"java"}},
		"missing closing )":          {Ignore: []string{"("}},
		"matches even an empty line": {Patterns: []sut.AlarmPattern{{Name: "a", Match: "x|"}}},
		`"x" needs a name`:           {Patterns: []sut.AlarmPattern{{Match: "x"}}},
		"that no other pattern has":  {Patterns: []sut.AlarmPattern{{Name: "asan", Match: "x"}}},
	} {
		if _, err := New(changes); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", changes, err, want)
		}
	}
}
