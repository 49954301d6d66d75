package results

import (
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/store"
)

// RetractLatest removes the link to the latest run unless it leads to failed, the directory (if
// any) of a run in which raftcheck failed. The link would present an earlier run as its result.
func RetractLatest(storeDir, failed string) {
	link := filepath.Join(storeDir, store.Latest)
	if target, err := os.Readlink(link); err == nil && target != filepath.Base(failed) {
		_ = os.Remove(link) // the failure of the run is reported in any case
	}
}
