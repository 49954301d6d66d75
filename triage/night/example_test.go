package night

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

func TestCrashesWithoutAnExampleKeepTheirWords(t *testing.T) {
	got := DisplayNameOfPlan(SavedPlan{Failure: cause.ParseID("node crashed: index # is gone")})
	if want := "node crashed: index … is gone"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
