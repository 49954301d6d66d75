package raftkv

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestOptionsBecomeFlagsBeforeThoseOfTheUser(t *testing.T) {
	s, err := New(map[string]string{"lease_reads": "true", "snapshot_entries": "7", "args": "--x"})
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(s.Command(sut.Node{}, nil).Args, " ")
	want := "--lease-reads --max-drift-ppm=50000 --snapshot-entries=7 --x"
	if !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
	if !slices.Contains(s.Without(), "clock-rate") || s.Quick()["snapshot_entries"] != "7" {
		t.Errorf("Without() = %v, Quick() = %v", s.Without(), s.Quick())
	}
	for _, name := range []string{"timeouts", "lease_reads", "keep_tail", "other"} {
		if _, err := New(map[string]string{name: "x"}); err == nil {
			t.Errorf("%s=x is accepted", name)
		}
	}
}
