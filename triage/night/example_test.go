package night

import "testing"

func TestCrashesWithoutAnExampleKeepTheirWords(t *testing.T) {
	got := DisplayNameOfPlan(SavedPlan{Failure: "node crashed: index # is gone"})
	if want := "node crashed: index … is gone"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
