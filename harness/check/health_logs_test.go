package check

import (
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/internal/alarm"
)

func TestAFindingHasTheMessageOfItsPanic(t *testing.T) {
	patterns, err := alarm.Of(nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"panic: torn log\r\n":                                "torn log",
		"2026-01-02T03:04:05.000000006Z panic: torn log\n":   "torn log",
		"panic: runtime error: nil map\n\na/wal.Open(0x1)\n": "runtime error: nil map, in wal.Open",
		"fatal error: panic: torn log\n":                     "",
	} {
		dir := fstest.MapFS{"nodes/n1.log": {Data: []byte(text)}}
		log, err := scanLog(t.Context(), dir, patterns, "n1")
		if err != nil || len(log.alarms) != 1 || log.alarms[0].Panic != want {
			t.Errorf("%q: got %+v, %v; want the message %q", text, log.alarms, err, want)
		}
	}
}
