package check

import (
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
)

func TestAFindingHasTheMessageOfItsPanic(t *testing.T) {
	patterns, err := logalarm.Of(nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"panic: torn log\r\n":                                "torn log",
		"2026-01-02T03:04:05.000000006Z panic: torn log\n":   "torn log",
		"panic: runtime error: nil map\n\na/wal.Open(0x1)\n": "runtime error: nil map, in wal.Open",
		"fatal error: panic: torn log\n":                     "panic: torn log",
	} {
		dir := fstest.MapFS{"nodes/n1.log": {Data: []byte(text)}}
		log, err := scanLog(t.Context(), dir, patterns, "n1")
		if err != nil || len(log.alarms) != 1 {
			t.Fatalf("%q: got %+v, %v; want one alarm", text, log.alarms, err)
		}
		if got := log.alarms[0].causeFinding().Message().Pattern; got != want {
			t.Errorf("%q: got the message %q, want %q", text, got, want)
		}
	}
}

func TestRepeatedPanicsOfRustKeepTheirFirstMessage(t *testing.T) {
	const first = "thread 'main' panicked at src/log.rs:12:5:"
	log := scannedLog{messages: map[string]alarmMessage{}}
	for _, message := range []string{"gap at 7", "gap at 81", "gap at 9"} {
		log.addMessage(first, message)
	}
	if got, want := log.messages[first], (alarmMessage{" gap at 7", true}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
