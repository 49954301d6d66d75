package retention

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// registryFile is the file in a runs directory that holds a [registry].
const registryFile = "reports.json"

// registry lists the report directories that are not direct subdirectories of the runs directory,
// and so cannot be found by listing it.
type registry struct {
	Schema int `json:"schema"`
	// Reports are relative to the runs directory.
	Reports []string `json:"reports"`
}

// Register records that the reports in out link to runs in runsDir, so that the retention of
// another suite keeps those runs.
func Register(runsDir, out string) error {
	link := resultfiles.RelativeLink(runsDir, out)
	all := registered(runsDir)
	if filepath.Base(link) == link && link != ".." || slices.Contains(all, link) {
		return nil
	}
	return output.SaveState(filepath.Join(runsDir, registryFile), registry{1, append(all, link)})
}

// registered returns the directories in the registry that still exist.
func registered(runsDir string) []string {
	var r registry
	_ = output.ReadState(filepath.Join(runsDir, registryFile), &r) // each night registers again
	return slices.DeleteFunc(r.Reports, func(dir string) bool {
		_, err := os.Stat(filepath.Join(runsDir, dir))
		return err != nil
	})
}

// runsInOtherReports returns the names of the runs that reports outside of out mention: those of
// other suites, of explore, of compare and of controls. Each command replaces its reports, so they
// keep a bounded number of runs.
func runsInOtherReports(runsDir, out string) map[string]bool {
	dirs := glob(runsDir, ".", "*")
	for _, dir := range registered(runsDir) {
		dirs = append(dirs, filepath.Join(runsDir, dir))
	}
	runNames, ownDir := map[string]bool{}, canonical(out)
	for _, dir := range dirs {
		if canonical(dir) == ownDir {
			continue
		}
		for _, path := range glob(dir, "suite*.json", "open/*", resultfiles.ComparisonFile,
			resultfiles.ControlsFile) {
			text, _ := os.ReadFile(path) // an unreadable file links to nothing
			for _, name := range runsdir.NamesIn(text) {
				runNames[name] = true
			}
		}
	}
	return runNames
}
