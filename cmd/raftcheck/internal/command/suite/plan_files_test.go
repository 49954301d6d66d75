package suite

import (
	"os"
	"testing"

	"github.com/raftcheck/raftcheck/harness/report"
)

func TestAnEditedPlanIsNeitherReplacedNorRemoved(t *testing.T) {
	s := &suite{opts: Options{Out: t.TempDir()}, summary: &report.Suite{}}
	p := report.SavedPlan{File: "elsewhere/crash-0123ab.yaml", Text: "saved"}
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
