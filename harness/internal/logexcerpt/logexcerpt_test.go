package logexcerpt

import (
	"strings"
	"testing"
)

func TestLastLogLinesIncludeTheCrashReason(t *testing.T) {
	before := strings.Repeat("served a request\n", 50)
	goroutine := "\ngoroutine 7 [running]:\n" + strings.Repeat("main.apply()\n\t/src/main.go:12\n", 9)
	java := strings.Repeat("\tat Log.restore(Log.java:7)\n", 30)
	for _, c := range []struct{ name, log, reason string }{
		{"no trace", "fatal: no room", "fatal: no room"},
		{"Go", "panic: index 7 is lost\n" + goroutine, "panic: index 7 is lost"},
		{"Java", "java.lang.RuntimeException: no server\n" + java + "Caused by: java.io.EOFException\n" +
			java + "\n" + strings.Repeat("INFO: shutting down\n", 4), "Caused by: java.io.EOFException"},
		{"Python", "Traceback (most recent call last):\n" +
			strings.Repeat("  File \"log.py\", line 3\n    load()\n", 20) + "EOFError: empty file",
			"EOFError: empty file"},
		{"an earlier trace", goroutine + before + "fatal: no room", "fatal: no room"},
	} {
		t.Run(c.name, func(t *testing.T) {
			lines := LastLines([]byte(before + c.log))
			if got := strings.Join(lines, "\n"); !strings.Contains(got, c.reason) || len(lines) > 10 {
				t.Errorf("want %q in at most 10 lines, got\n%s", c.reason, got)
			}
		})
	}
}
