package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// PrintResult prints the result of one of many runs. label identifies the run.
func PrintResult(out io.Writer, label string, res run.Result) {
	fmt.Fprintf(out, "%s  %-8s %s\n", label, res.Outcome(), res.Dir)
	if res.Outcome() == failure.Valid {
		return
	}
	fmt.Fprintf(out, "             %s\n", WhyNotValid(res))
}

// WhyNotValid says in one printable line why a run is not valid.
func WhyNotValid(res run.Result) string {
	why := fmt.Sprint(res.Failure)
	if res.Report != nil && res.Outcome() != failure.Failed {
		why = cmp.Or(res.Report.Headline, res.Report.Why)
	}
	return terminal.SanitizedFirstLine(why)
}

// RemoveRun deletes the directory of a run that is not worth keeping.
func RemoveRun(res run.Result) {
	if res.Dir != "" {
		_ = runsdir.Remove(res.Dir)
	}
}

// MarkLatest makes "latest" point to the first of runs that is in the runs directory, or else to
// the newest run there. Call it after removing runs, since "latest" is removed with its run.
func MarkLatest(storeDir string, runs ...string) error {
	for _, dir := range append(slices.Clip(runs), newestRun(storeDir)) {
		if _, err := os.Stat(dir); err != nil || filepath.Dir(dir) != filepath.Clean(storeDir) {
			continue
		}
		saved, err := store.Open(storeDir, dir)
		if err != nil {
			return err
		}
		if err = saved.MarkLatest(); errors.Is(err, runsdir.ErrForeign) {
			err = nil
		}
		return errors.Join(err, saved.Close())
	}
	return nil
}

// newestRun returns the directory of the newest run that has a report and is no control, or "".
func newestRun(storeDir string) string {
	entries, _ := store.List(storeDir) // there may be no directory
	for _, e := range entries {
		has := func(name string) bool { return output.IsRegular(filepath.Join(storeDir, e.ID, name)) }
		_, isRun := runsdir.StartTime(e.ID)
		if isRun && has(store.ReportJSON) && !has(store.PlantedFile) {
			return filepath.Join(storeDir, e.ID)
		}
	}
	return ""
}
