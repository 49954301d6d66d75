package cause

import "testing"

func TestSignsOfOneFailure(t *testing.T) {
	for _, c := range []struct {
		nearer, farther string
		same            bool
	}{
		{"stale read", "version went back", true},
		{"stale read", "G-single-realtime", true},
		{"lost update", "conflicting cas", true},
		{"lost update", "swapped before it was written", true},
		{"committed without a majority", "two entries committed", false},
		{"two entries committed", "node panicked", false},
		{"node panicked", "lost update", false},
		{"lost update", "stale read", false},
		{"stale read", "lost write", false}, // a lagging reader reports this too
		{"aborted read", "spurious cas failure", false},
		{"a class of another checker", "unavailable", false},
	} {
		a, near := Of(c.nearer)
		b, far := Of(c.farther)
		if (a == b) != c.same || near > far {
			t.Errorf("%q is %q at %d, %q is %q at %d", c.nearer, a, near, c.farther, b, far)
		}
	}
}

func TestACrashExplainsNoWrongResponses(t *testing.T) {
	for effect, want := range map[string]bool{"stale read": false, "lost update": false,
		"unavailable": true, "vote refused without a reason": true} {
		if got := Explains(ParseID("node crashed"), ParseID(effect)); got != want {
			t.Errorf("%s: %v, want %v", effect, got, want)
		}
	}
	if !Explains(ParseID("lost update"), ParseID("stale read")) {
		t.Error("a lost update explains no stale read")
	}
}

// TestEachClassIsListedOnce also checks that the name of a failure is one of its classes: nightly
// runs remember failures by name.
func TestEachClassIsListedOnce(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range symptomGroups {
		for _, class := range s.classes {
			if seen[string(class)] {
				t.Errorf("%q is listed twice", class)
			}
			seen[string(class)] = true
		}
		if name, _ := Of(s.failure); name != s.failure {
			t.Errorf("the failure %q is a sign of %q", s.failure, name)
		}
	}
}
