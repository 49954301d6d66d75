package cause

import (
	"slices"
	"testing"
)

func TestStableMessages(t *testing.T) {
	for want, lines := range map[string][]string{
		"no member # in [#]": {"panic: no member 8ca9e7 in [1 2 3]",
			"2026-01-02T03:04:05.000000006Z panic: no member alpha in [-1] [recovered]"},
		"src/log.rs:#: gap of #": {"thread 'main' panicked at src/log.rs:12:5: gap of 1.5µs",
			"thread 'worker-3' (77) panicked at src/log.rs:140:9: gap of 2s"},
		"java.lang.Error: gap": {`Exception in thread "pool-1" java.lang.Error: gap`},
		"lost the log": {`{"level":"fatal","ts":1.5,"msg":"lost the log","peers":[]}`,
			`time=12:00 level=fatal msg="lost the log" role=leader`},
		"FATAL gap": {"Thu Dec 31 23:59:59 FATAL gap",
			"[2027-01-01 00:00:01] \x1b[31mFATAL\x1b[0m gap"},
	} {
		for _, line := range lines {
			if got := Stable(line, "alpha"); got != want {
				t.Errorf("%q: got %q, want %q", line, got, want)
			}
		}
	}
}

func TestAnExitHasTheMessageOfItsCrash(t *testing.T) {
	got := Messages([]Finding{
		finding("node panicked", "n1", "n1 printed in line 3 of its log: panic: gap"),
		finding("node panicked", "n1", "n1 printed at 1.5 s: panic: nil map, in wal.Open\n  No fault"),
		finding("node died", "n1", "exit code 2,\n  panic: gap\n  panic: nil map\n  wal.Open()"),
		finding("node died", "n1", "exit code 2,\n  the end of a long stack trace"),
		finding("node died", "n1", "exit code 139,\n  working"),
		finding("node died", "n2", "exit code 134,\n  log.c:7: Assertion `n > 0' failed."),
		finding("node died", "n3", "exit code 2,"),
	}, nil)
	want := []string{"gap", "nil map, in wal.Open", "nil map, in wal.Open", "gap", "exit code 139",
		"log.c:#: Assertion `n > #' failed.", "exit code 2"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnExitWithoutACrashHasItsCodeAndLastLine(t *testing.T) {
	for text, want := range map[string]string{
		"exit code 1,\n  up\n  Tue Dec 29 7:01 PM bad term 3": "exit code 1: bad term #",
		"exit code 255,\n  no manifest":                       "exit code 255: no manifest",
		"exit code -1,\n  working":                            "exit code -1",
		"exit code 137, It had run out of memory.\n  working": "exit code 137: out of memory",
	} {
		if got := Messages([]Finding{finding("node died", "n1", text)}, nil)[0]; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func finding(class, node, text string) Finding {
	return Finding{Class: class, Node: node, Text: text}
}
