package timeline

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/nemesis"
)

// A fault without an entry would excuse nothing, and what it does would be blamed on the store.
func TestEveryFaultHasAnEntry(t *testing.T) {
	unused := map[string]bool{}
	for name := range harms {
		unused[name] = true
	}
	for _, f := range nemesis.Faults() {
		name := f.Name()
		if _, own := harms[name]; !own {
			name, _, _ = strings.Cut(name, "-")
		}
		if _, ok := harms[name]; !ok {
			t.Errorf("harms has no entry for the fault %s", f.Name())
		}
		delete(unused, name)
	}
	for name := range unused {
		t.Errorf("no fault uses the entry %s", name)
	}
}
