package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

func TestHuntResumes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "store", "hunt.json")
	var saved []searchResult
	if err := output.ReadState(path, &saved); err != nil || saved != nil {
		t.Fatalf("without a file: %v, %v", saved, err)
	}
	done := searchResult{Mutant: "E10", Build: "a", Seed: 1, Budget: time.Minute,
		Found: cause.ParseID("recovery: slow"), Took: 9 * time.Second}
	if err := output.SaveState(path, []searchResult{done}); err != nil {
		t.Fatal(err)
	}
	if err := output.ReadState(path, &saved); err != nil {
		t.Fatal(err)
	}
	same := searchResult{Mutant: "E10", Build: "a", Seed: 1, Budget: time.Minute}
	if len(saved) != 1 || saved[0] != done || !same.sameParameters(saved[0]) {
		t.Errorf("the saved search was not recognized: %+v", saved)
	}
	for why, other := range map[string]searchResult{
		"another seed":   {Mutant: "E10", Build: "a", Seed: 2, Budget: time.Minute},
		"another node":   {Mutant: "E10", Build: "b", Seed: 1, Budget: time.Minute},
		"another file":   {Mutant: "E10", Build: "a", System: "b", Seed: 1, Budget: time.Minute},
		"another search": {Mutant: "E10", Build: "a", Raftcheck: "b", Seed: 1, Budget: time.Minute},
		"another budget": {Mutant: "E10", Build: "a", Seed: 1, Budget: time.Hour},
	} {
		if other.sameParameters(saved[0]) {
			t.Errorf("%s: the saved result was reused", why)
		}
	}
	if err := os.WriteFile(path, []byte("[{"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := output.ReadState(path, &saved); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("half a file: %v", err)
	}
}

func TestHuntTable(t *testing.T) {
	h := hunter{huntOptions: huntOptions{Budget: 5 * time.Minute}}
	finished := []searchResult{{Found: cause.ParseID("set: lost"), Took: 10 * time.Second},
		{Took: 5 * time.Minute},
		{Found: cause.ParseID("recovery: slow"), Took: 90 * time.Second}}
	if found, median, foundBy := h.summarize(finished); found != 2 || median != "90 s" ||
		foundBy != "recovery: slow; set: lost" {
		t.Errorf("%d, %s, %s", found, median, foundBy)
	}
	if found, median, foundBy := h.summarize(finished[1:2]); found != 0 || median != "–" ||
		foundBy != "–" {
		t.Errorf("%d, %s, %s", found, median, foundBy)
	}
	var out strings.Builder
	h.finished = finished
	h.printTotals(&out)
	want := "\n- within 1m0s: 1 of 3 searches\n- within 5m0s: 2 of 3 searches\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
