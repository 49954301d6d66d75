package trace

import (
	"fmt"
	"testing"
)

func TestOverlapOfLargeMemberships(t *testing.T) {
	nodes := func(from, to int) (text string) {
		for i := from; i <= to; i++ {
			text += fmt.Sprintf(" n%d", i)
		}
		return text
	}
	old := parseMembers(nodes(1, 21))
	for next, want := range map[string]bool{
		nodes(1, 22): true, nodes(1, 23): false, nodes(15, 35): false,
		nodes(15, 35) + " (old" + nodes(1, 21) + ")": true,
	} {
		if m := parseMembers(next); majoritiesOverlap(&old, &m) != want {
			t.Errorf("majorities of 21 nodes and of%s overlap: got %t, want %t", next, !want, want)
		}
	}
}
