package trackrecord

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/failure"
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

// TestSearches searches for each bug in the list for the time RAFTCHECK_BUDGET, and lists the runs
// that have its symptom. Somebody has to read them: an old version has other bugs with the same
// symptom. Bugs of the same program share a search, and a search that the same raftcheck has
// finished is not repeated. A miss is no failure, since a search is a matter of chance.
func TestSearches(t *testing.T) {
	budget := os.Getenv("RAFTCHECK_BUDGET")
	if budget == "" {
		t.Skip("it takes hours; make track-record-search")
	}
	all, stores := readList(t), storeOfThisProgram(t)
	for _, b := range all {
		t.Run(b.name(), func(t *testing.T) {
			b.skipUnlessBrought(t)
			command := b.search() + " --budget " + budget
			store := filepath.Join(stores, regexp.MustCompile(`[^\w.]+`).ReplaceAllString(command, "-"))
			search := searchOnce(t, command, store)
			t.Logf("%s: searched for %v; the list says %q", b.Bug, search.Took.Round(time.Second), b.Search)
			for _, r := range reports(t, store) {
				after := r.Run.Started.Sub(search.Began) // later runs shrink plans
				if shown, _ := b.count(r); shown > 0 && after < search.Took {
					t.Logf("after %v, under %v: %s", after.Round(time.Second), r.Run.Faults, r.Run.Dir)
				}
			}
		})
	}
}

// searchOnce returns the results of the search in a store. It runs the command unless the store has
// a finished search.
func searchOnce(t *testing.T, command, store string) (search suitereport.Suite) {
	t.Helper()
	results := filepath.Join(root, store, "explore", "suite.json")
	if readJSON(results, &search) == nil && search.Tally()[failure.NotRun] == 0 {
		return search
	}
	if err := os.RemoveAll(filepath.Join(root, store)); err != nil {
		t.Fatal(err)
	}
	buildMissing(t, command)
	out, failed := runWith(t, command+" --replays 0", store)
	search = suitereport.Suite{}
	if err := readJSON(results, &search); err != nil {
		t.Fatalf("%s\nleft no results: %v, %v\n%s", command, failed, err, out)
	}
	return search
}
