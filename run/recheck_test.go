package run

import (
	"testing"
	"time"
)

func TestTheRecheckCommandReadsAHistoryInTheSameWay(t *testing.T) {
	how := CheckOptions{Files: []string{"a b.log", "c.log"}, Model: "kv", Keyed: "auto",
		FailedCASIsMismatch: true}
	want := "raftcheck check 'a b.log' c.log --model kv --refused"
	if got := how.checkCommand("a b.log"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheRecheckCommandKeepsTheLimit(t *testing.T) {
	const want = "raftcheck check a.log --check-limit 7s"
	if got := (&CheckOptions{Timeout: 7 * time.Second}).checkCommand("a.log"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
