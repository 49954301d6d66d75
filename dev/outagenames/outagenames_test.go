// Package outagenames measures how well the names of outages tell bugs apart, on the runs that
// "make outage-names" has made.
package outagenames

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var (
	runsDir    = flag.String("runs", "", "a directory with the histories MUTANT/SEED.jsonl")
	raftchecks = flag.String("raftchecks", "", "the programs that name the failures, with spaces")
	heldOut    = flag.String("held-out", "", "the mutants that are also measured by themselves")
)

// bug has the sorted names of the independent outages in each failing run of a mutant.
type bug [][]string

func TestNamesOfOutages(t *testing.T) {
	if *runsDir == "" {
		t.Skip("run make outage-names")
	}
	mutants, err := os.ReadDir(*runsDir)
	if err != nil {
		t.Fatal(err)
	}
	for program := range strings.FieldsSeq(*raftchecks) {
		var all, unseen []bug
		for _, m := range mutants {
			b := namesOf(t, program, filepath.Join(*runsDir, m.Name()))
			t.Logf("%s: %q", m.Name(), b)
			all = append(all, b)
			if slices.Contains(strings.Fields(*heldOut), m.Name()) {
				unseen = append(unseen, b)
			}
		}
		for _, bugs := range [][]bug{all, unseen} {
			shared, split := rates(bugs)
			t.Logf("%s, %d mutants: two bugs share a name in %.0f %% of pairs of runs, and one bug gets "+
				"two names in %.0f %%", program, len(bugs), 100*shared, 100*split)
		}
	}
}

// namesOf returns the names that a program gives to the histories in a directory.
func namesOf(t *testing.T, program, dir string) (b bug) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*.jsonl")) // the pattern is valid
	for _, path := range paths {
		out, runErr := exec.CommandContext(t.Context(), program, "show", "--json", path).Output()
		var report struct {
			Failures []struct {
				Name        string `json:"name"`
				FollowsFrom string `json:"follows_from"`
			} `json:"failures"`
		}
		if err := json.Unmarshal(out, &report); err != nil {
			t.Fatalf("%s: %v, %v", path, runErr, err)
		}
		var names []string
		for _, f := range report.Failures {
			if f.FollowsFrom == "" && strings.HasPrefix(f.Name, "unavailable") {
				names = append(names, f.Name)
			}
		}
		if len(names) > 0 {
			b = append(b, slices.Sorted(slices.Values(names)))
		}
	}
	return b
}

// rates returns how often runs of two bugs have a name in common, and how often two runs of one bug
// have more than one name between them. Each bug counts alike, however many runs it has.
func rates(bugs []bug) (shared, split float64) {
	var sharedRates, splitRates []float64
	for i, b := range bugs {
		for _, other := range bugs[:i] {
			var ofTwo []bool
			for _, names := range b {
				for _, otherNames := range other {
					ofTwo = append(ofTwo, haveCommonName(names, otherNames))
				}
			}
			sharedRates = appendShare(sharedRates, ofTwo)
		}
		var ofOne []bool
		for k, names := range b {
			for _, otherNames := range b[:k] {
				ofOne = append(ofOne, len(names) > 1 || !slices.Equal(names, otherNames))
			}
		}
		splitRates = appendShare(splitRates, ofOne)
	}
	return mean(sharedRates), mean(splitRates)
}

func haveCommonName(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

// appendShare appends the share of true outcomes, unless there are no outcomes.
func appendShare(shares []float64, outcomes []bool) []float64 {
	if len(outcomes) == 0 {
		return shares
	}
	trues := slices.DeleteFunc(slices.Clone(outcomes), func(outcome bool) bool { return !outcome })
	return append(shares, float64(len(trues))/float64(len(outcomes)))
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v / float64(len(values))
	}
	return m
}

func TestRates(t *testing.T) {
	shared, split := rates([]bug{{{"a"}, {"a"}}, {{"a", "b"}, {"b"}}})
	if shared != 0.5 || split != 0.5 {
		t.Errorf("got %v shared and %v split, want 0.5 of each", shared, split)
	}
}
