package cause

import (
	"strings"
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

func TestReadableMessages(t *testing.T) {
	for line, want := range map[string]string{
		"2026-01-02T03:04:05.000000006Z panic: no member 7 [recovered]": "no member 7",
		"Wed Dec 30 00:18:15 2026 bad term 122":                         "bad term 122",
		"[2027-01-01 00:00:01] \x1b[31mFATAL\x1b[0m gap":                "FATAL gap",
		"thread 'main' (7) panicked at src/log.rs:12:5: gap":            "src/log.rs:12:5: gap",

		`{"msg":"cannot start","error":"open /a/7: EOF"}`: "cannot start; error: open /a/7: EOF",

		Excerpt(strings.Repeat("snapshot ", 40)): strings.Repeat("snapshot ", 17) + "…",
	} {
		if got := Readable(line); got != want || PatternOf(got) != Stable(line) {
			t.Errorf("got %q with %q, want %q with %q", got, PatternOf(got), want, Stable(line))
		}
	}
	if got, want := Readable(`{"msg":"lost \"a\" and the snaps`), `lost "a" and the …`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
