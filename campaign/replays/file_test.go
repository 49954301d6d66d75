package replays

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/raftcheck/raftcheck/harness/store"
)

// placeWith returns the place of a new run, whose replays.json has this text.
func placeWith(t *testing.T, text string) Place {
	t.Helper()
	const header = `{"format":"raftcheck-history","version":1}` + "\n"
	dir := t.TempDir()
	err := errors.Join(os.WriteFile(filepath.Join(dir, store.HistoryFile), []byte(header), 0o644),
		os.WriteFile(filepath.Join(dir, fileName), []byte(text), 0o644))
	saved, openErr := store.Open("", dir)
	if err := errors.Join(err, openErr); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { saved.Close() })
	return Place{Run: saved, Name: staleRead, Copy: filepath.Join(t.TempDir(), "replays", "run.json")}
}

// after adds runs to the book in a place, and reads it again.
func after(t *testing.T, p Place, runs Runs) Book {
	t.Helper()
	err := p.Add(runs)
	b, readErr := p.Read()
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestTheMeasurementsOfEarlierReleasesCountOnce(t *testing.T) {
	p := placeWith(t, `{"invalid": 0, "valid": 0,
		"failures": {"stale read": {"invalid": 2, "valid": 1, "optional_faults": ["kill"]}},
		"series": {
			"lost update": [{"invalid": 1, "valid": 8}],
			"stale read": [{"invalid": 4, "valid": 0}, {"invalid": 1, "valid": 30, "story": true},
				{"invalid": 1, "valid": 0, "other_build": true, "builds": [{"digest": "sha256:1"}]}]}}`)
	for _, want := range []string{"8 of 9", "9 of 10"} {
		b := after(t, p, onOriginal(1, 1))
		if r := b.Baseline(Runs{}); r.Rate.String() != want || len(r.Optional) != 1 ||
			!hasBug(b, onBuild(1, 0, 0)) || b.Baseline(Runs{Story: true}).Rate.Runs != 31 {
			t.Errorf("got %+v, want the rate %s and all that the file had", b, want)
		}
	}
	p.Name.Kind = "lost update"
	if b, err := p.Read(); err != nil || b.Baseline(Runs{}).Rate.String() != "1 of 9" {
		t.Errorf("the other failure has %+v (%v)", b, err)
	}
}

func TestACopyContinuesTheBookOfARunThatCannotBeChanged(t *testing.T) {
	elsewhere := placeWith(t, "{}")
	here := elsewhere
	elsewhere.Copy, here.IsReadOnly = "", true
	after(t, elsewhere, onOriginal(6, 6))
	if r := after(t, here, onOriginal(1, 2)).Baseline(Runs{}); r.Rate.String() != "7 of 8" {
		t.Errorf("the copy has the rate %v", r.Rate)
	}
	if r := after(t, elsewhere, onBuild(1, 1, 1)).Baseline(Runs{}); r.Rate.String() != "7 of 7" {
		t.Errorf("the run has the rate %v", r.Rate)
	}
	here.IsReadOnly = false
	b := after(t, here, onOriginal(1, 1))
	if r := b.Baseline(Runs{}); r.Rate.String() != "8 of 9" || !hasBug(b, onBuild(1, 0, 0)) {
		t.Errorf("got %+v, want the rate of the copy, and the build that has failed elsewhere", r)
	}
}
