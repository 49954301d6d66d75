package suite

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/suite/internal/retention"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/night"
)

// planName returns the path of a plan's file relative to the output directory.
func planName(file string) string { return plansFolder + "/" + filepath.Base(file) }

// writePlanFile writes the regression file of a saved plan, and sets its path in p. If the user has
// edited the file, the edited file is kept, and the plan gets another file.
func (s *suite) writePlanFile(p *night.SavedPlan) error {
	file := s.freePlanPath(p.File, p.Text)
	if planName(file) != planName(p.File) {
		s.addNote("%s was edited, so the saved plan of %s is now in %s; to run your version too, "+
			"list it under regressions", planName(p.File), p.Failure, planName(file))
	}
	p.File, p.Link = file, resultfiles.RelativeLink(s.opts.Out, file)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	err := output.Write(file, func(w io.Writer) error {
		_, err := io.WriteString(w, p.Text)
		return err
	})
	if err == nil {
		s.recordPlanFile(file)
	}
	return err
}

// freePlanPath returns a path in the folder of plans to which text can be written without
// overwriting the user's edits. It keeps the name of file if possible, and otherwise changes the
// hash at the end of the name.
func (s *suite) freePlanPath(file, text string) string {
	name := planName(file)
	stem := strings.TrimRight(strings.TrimSuffix(name, ".yaml"), "0123456789abcdef")
	for n := 0; ; n++ {
		path := filepath.Join(s.opts.Out, name)
		old, err := os.ReadFile(path)
		if !exists(path) || err == nil && string(old) == text || runsdir.IsUnchanged(s.opts.Out, name) {
			return path
		}
		name = fmt.Sprintf("%s%.3x.yaml", stem, sha256.Sum256(fmt.Append(nil, name, n)))
	}
}

// recordPlanFile records the content of a regression file that the night has just written.
func (s *suite) recordPlanFile(file string) {
	_ = runsdir.Record(s.opts.Out, planName(file)) // at worst the file is never removed
}

// removePlanFile removes a regression file that the night has replaced. A file that cannot be
// removed does no harm.
func (s *suite) removePlanFile(file string) {
	_ = retention.RemovePlan(s.opts.Out, planName(file), s.namedPaths())
}
