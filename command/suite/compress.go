package suite

import (
	"errors"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// compressValidRuns compresses the valid runs of a runs directory, except for the last keep valid
// runs. Runs that are not valid are evidence, and stay as they are. So do runs that the user has
// copied or renamed.
func compressValidRuns(storeDir string, keep int) error {
	entries, err := store.List(storeDir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		run, err := store.Open(storeDir, filepath.Join(storeDir, e.ID))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		var rep runreport.Report
		err = run.ReadJSON(store.ReportJSON, &rep)
		valid := rep.Verdict.String() == "valid" && rep.Failure == "" && !rep.Interrupted
		if err == nil && valid && rep.Run.ID == e.ID {
			if keep--; keep < 0 {
				errs = append(errs, run.Thin())
			}
		}
		errs = append(errs, run.Close())
	}
	return errors.Join(errs...)
}
