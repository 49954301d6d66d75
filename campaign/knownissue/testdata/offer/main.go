// Offer prints the known issues that raftcheck offers for the failures of saved runs. The test
// TestOfferedEntriesStillMatch runs the version of this program that a release contains.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/night"
)

func main() {
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, path := range os.Args[1:] {
		saved, err := store.Open("", path)
		if err != nil {
			log.Fatal(err)
		}
		checked, err := run.Check(context.Background(), saved, run.CheckOptions{Timeout: time.Hour})
		if err != nil {
			log.Fatal(err)
		}
		rep, row := checked.Report(), night.Run{}
		suitereport.Tell(&row, rep)
		fmt.Printf("\n# %s\n", filepath.Base(path))
		for _, p := range row.Causes() {
			fmt.Print(knownissue.Entry("", p.Failure(), now))
		}
	}
}
