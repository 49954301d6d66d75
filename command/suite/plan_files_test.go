package suite

import (
	"os"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestAnEditedPlanIsNeitherReplacedNorRemoved(t *testing.T) {
	s := &suite{opts: Options{Out: t.TempDir()}, summary: &suitereport.Suite{}}
	p := night.SavedPlan{File: "elsewhere/crash-0123ab.yaml", Text: "saved"}
	write := func() string {
		if err := s.writePlanFile(&p); err != nil {
			t.Fatal(err)
		}
		return p.File
	}
	edited := write()
	if err := os.WriteFile(edited, []byte("tuned"), 0o644); err != nil {
		t.Fatal(err)
	}
	saved := write()
	if again := write(); again != saved || len(s.summary.Notes) != 1 {
		t.Errorf("wrote %s and then %s, with the notes %q", saved, again, s.summary.Notes)
	}
	s.file = &suiteFile{regressions: []string{saved}}
	for file, want := range map[string]string{edited: "tuned", saved: "saved"} {
		s.removePlanFile(file)
		if got, err := os.ReadFile(file); string(got) != want {
			t.Errorf("%s: got %q (%v), want %q", file, got, err, want)
		}
	}
	s.file = nil
	if s.removePlanFile(saved); exists(saved) {
		t.Error("a plan that is unchanged and unused stays")
	}
}

func TestARenamedFailureKeepsItsFile(t *testing.T) {
	const plain = "responses differ: jobs"
	s := &suite{opts: Options{Out: t.TempDir()}, summary: &suitereport.Suite{}}
	f := night.Failure{System: "store", Title: cause.ParseID(plain), Dir: "run"}
	file := s.planPath(f)
	s.summary.Plans = []night.SavedPlan{{System: "store", Failure: cause.ParseID(plain), File: file}}
	if got := s.planPath(f); got != file {
		t.Errorf("a better plan of the same failure gets %s, want %s", got, file)
	}
	s.summary.Plans[0].Failure.Needs = "submit"
	if got := s.planPath(f); got == file {
		t.Errorf("the next failure of the read would overwrite %s", file)
	}
}
