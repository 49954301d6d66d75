// Offer prints the known issues that raftcheck offers for the failures of saved runs. The test
// TestOfferedEntriesStillMatch copies it into the sources of a release.
//
// It is compiled only inside those old releases, so it must keep their import paths and names,
// even where the current tree has others.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/known"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

func main() {
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, path := range os.Args[1:] {
		saved, err := store.Open("", path)
		if err != nil {
			log.Fatal(err)
		}
		judged, err := run.Judge(context.Background(), saved, run.How{Limit: time.Hour})
		if err != nil {
			log.Fatal(err)
		}
		rep, row := judged.Report(), report.SuiteRun{}
		row.Tell(rep)
		fmt.Printf("\n# %s\n", filepath.Base(path))
		for _, p := range row.Causes() {
			fmt.Print(known.Issues(nil).Entry("", p.Failure(), []*report.Report{rep}, now))
		}
	}
}
