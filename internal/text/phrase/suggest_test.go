package phrase

import (
	"slices"
	"strings"
	"testing"
)

func TestName(t *testing.T) {
	known := []string{"nodes", "seed", "time_limit", "max_concurrent_faults"}
	many := strings.Fields(strings.Repeat("partition-leader kill clock-leap ", 20))
	for _, c := range []struct {
		why, name string
		valid     []string
		want      string
	}{
		{"a letter is missing", "max_concurent_faults", known, ": did you mean max_concurrent_faults?"},
		{"two letters are swapped", "sede", known, ": did you mean seed?"},
		{"another separator", "Time-Limit", known, ": did you mean time_limit?"},
		{"nothing is near", "speedometer", known,
			": there is nodes, seed, time_limit, max_concurrent_faults"},
		{"near one of many", "partition_leader", many, ": did you mean partition-leader?"},
		{"near none of many", "flood", many, ""},
		{"there is none", "flood", nil, ""},
		{"no name", "", known, ": there is nodes, seed, time_limit, max_concurrent_faults"},
	} {
		if got := Suggest(c.name, c.valid); got != c.want {
			t.Errorf("%s: %q: got %q, want %q", c.why, c.name, got, c.want)
		}
	}
}

// TestDistance compares with the definition, which tries every edit.
func TestDistance(t *testing.T) {
	words := []string{""}
	for range 4 {
		for _, w := range slices.Clone(words) {
			words = append(words, w+"a", w+"b")
		}
	}
	slices.Sort(words)
	words = slices.Compact(words)
	for _, a := range words {
		for _, b := range words {
			if got, want := distance(a, b), slow(a, b); got != want {
				t.Fatalf("%q to %q: got %d, want %d", a, b, got, want)
			}
		}
	}
}

func slow(a, b string) int {
	if a == "" || b == "" {
		return len(a) + len(b)
	}
	same := 1
	if a[0] == b[0] {
		same = 0
	}
	best := min(same+slow(a[1:], b[1:]), 1+slow(a[1:], b), 1+slow(a, b[1:]))
	if len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] {
		best = min(best, 1+slow(a[2:], b[2:]))
	}
	return best
}
