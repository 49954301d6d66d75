package resultfiles

import (
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
)

// RetractLatest removes the link "latest" from the runs directory after raftcheck has failed in a
// run, since the link would present an earlier run as the result. failedRunDir is the directory of
// the failed run, or "" if it has none. The link stays if it already points there.
func RetractLatest(storeDir, failedRunDir string) {
	link := filepath.Join(storeDir, store.Latest)
	if runsdir.LatestRun(link) != filepath.Base(failedRunDir) {
		_ = runsdir.RemoveLatest(link) // the failure of the run is reported in any case
	}
}
