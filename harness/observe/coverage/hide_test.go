package coverage

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestHideMergesGoalsThatDifferOnlyInASecret(t *testing.T) {
	s := Set{Problems: []string{"read lion"},
		Goals: Goals{"as lion": {Text: "is lion", Satisfied: true}, "as tiger": {Text: "is tiger"}}}
	s.Hide(strings.NewReplacer("lion", "X", "tiger", "X").Replace)
	want := Set{Problems: []string{"read X"}, Goals: Goals{"as X": {Text: "is X", Satisfied: true}}}
	if d := cmp.Diff(s, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}
