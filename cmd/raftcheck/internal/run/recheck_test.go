package run

import "testing"

func TestTheRecheckCommandReadsAHistoryInTheSameWay(t *testing.T) {
	how := How{Files: []string{"a b.log", "c.log"}, Model: "kv", Keyed: "auto", Refused: true}
	want := "raftcheck check 'a b.log' c.log --model kv --refused"
	if got := how.checkCommand("a b.log"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
