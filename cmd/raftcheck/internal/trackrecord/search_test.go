package trackrecord

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
)

// search returns the command that searches the first affected version without a hint: it has only
// the flags that name programs.
func (b bug) search() string {
	programs := regexp.MustCompile(`--(system|binary|upgrade-to) \S+`).FindAllString(
		b.command(b.Affected[0].version, false), -1)
	return "raftcheck explore " + strings.Join(programs, " ")
}

func TestSearchGetsNoHint(t *testing.T) {
	b := bug{Affected: versions{{version: "1.0"}, {version: "2.0"}},
		Test: "raftcheck test --system etcd --system-option members=change --binary bin/etcd-VERSION " +
			"--upgrade-to bin/etcd-3.0 --nodes 3 --plan plan.yaml"}
	want := "raftcheck explore --system etcd --binary bin/etcd-1.0 --upgrade-to bin/etcd-3.0"
	if got := b.search(); got != want {
		t.Errorf("search() = %q, want %q", got, want)
	}
}

// TestSearches searches for each bug in the list for the time RAFTCHECK_BUDGET, and says when it
// was found. Bugs of the same program share a search, and a search that the same raftcheck has
// finished is not repeated. A miss is no failure, since a search is a matter of chance.
func TestSearches(t *testing.T) {
	budget := os.Getenv("RAFTCHECK_BUDGET")
	if budget == "" {
		t.Skip("it takes hours; make track-record-search")
	}
	all, stores := readList(t), storeOfThisProgram(t)
	for _, b := range all {
		t.Run(b.name(), func(t *testing.T) {
			command := b.search() + " --budget " + budget
			store := filepath.Join(stores, regexp.MustCompile(`[^\w.]+`).ReplaceAllString(command, "-"))
			search := searchOnce(t, command, store)
			runs := reports(t, store)
			i := slices.IndexFunc(runs, func(r report.Report) bool {
				shown, _ := b.count(r)
				return shown > 0
			})
			now := fmt.Sprintf("not in %v", search.Took.Round(time.Second))
			if i >= 0 {
				now = fmt.Sprintf("by the run that began after %v, %s",
					runs[i].Run.Started.Sub(search.Began).Round(time.Second), runs[i].Run.Dir)
			}
			t.Logf("%s: %s; it was %q", b.Bug, now, b.Search)
		})
	}
}

// searchOnce returns the results of the search in a store. It runs the command unless the store has
// a finished search.
func searchOnce(t *testing.T, command, store string) (search report.Suite) {
	t.Helper()
	results := filepath.Join(root, store, "explore", "suite.json")
	if readJSON(results, &search) == nil && !search.Interrupted {
		return search
	}
	if err := os.RemoveAll(filepath.Join(root, store)); err != nil {
		t.Fatal(err)
	}
	buildMissing(t, command)
	out, failed := runWith(t, command+" --replays 0", store)
	search = report.Suite{}
	if err := readJSON(results, &search); err != nil {
		t.Fatalf("%s\nleft no results: %v, %v\n%s", command, failed, err, out)
	}
	return search
}
