package regression

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/run"
)

var update = flag.Bool("update", false, "rewrite the plans that the stored files give")

// Package run has the transcripts of such plans.
func TestStoredFilesKeepTheirPlans(t *testing.T) {
	for _, name := range []string{"focused", "repeated", "story"} {
		test := prepared(t, filepath.Join("testdata", name+".yaml"), campaign.Options{})
		got := fmt.Sprintln("needs", test.Target.Faults)
		for n := 1; n <= 2; n++ {
			q, err := run.Env{}.Request(test.NthRun(n))
			if err != nil {
				t.Fatal(err)
			}
			schedule, _ := json.Marshal(q.Schedule)
			got += fmt.Sprintf("seed %d, %s for %v\n%s\n", q.Config.Seed, q.Config.Workload,
				q.Config.TimeLimit, strings.ReplaceAll(string(schedule), "},{", "},\n{"))
		}
		golden := filepath.Join("testdata", name+".txt")
		if *update {
			if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if diff := cmp.Diff(got, string(want)); err != nil || diff != "" {
			t.Errorf("%s: got the error %v, and (-got +want):\n%s", name, err, diff)
		}
	}
}
