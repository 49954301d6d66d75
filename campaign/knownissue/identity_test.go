package knownissue

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// failureNames returns the sorted names of the failures of a run, each with its cause, if any.
func failureNames(r *runreport.Report) (names []string) {
	for _, f := range r.Failures {
		if !f.FollowsFrom.IsZero() {
			f.Name = cause.ID{Kind: f.Name.String() + ", after " + f.FollowsFrom.String()}
		}
		names = append(names, f.Name.String())
	}
	return slices.Sorted(slices.Values(names))
}

// offeredEntries returns the known issues that raftcheck offers for a run.
func offeredEntries(r *runreport.Report) (items string) {
	for _, p := range failure.Causes(r.Evidence.Problems) {
		items += Entry("", p.Failure(), today)
	}
	return items
}

// runsOfEveryKind returns the paths of [failingRuns], and of runs with random incidents.
func runsOfEveryKind(t *testing.T) []string {
	t.Helper()
	paths, rng := failingRuns(t), rand.New(rand.NewPCG(1, 1))
	for range 12 {
		pair := randomIncidents(rng)
		paths = append(paths, saveIncidents(t, pair[0], pair[1]))
	}
	return paths
}

// finish copies a saved run, and does what raftcheck does at the end of a run. It returns the
// report, and the paths of the directory, its bundle, and its history in a directory of its own.
func finish(t *testing.T, path string) (r *runreport.Report, forms []string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	original, err := store.Open("", path)
	must(err)
	defer original.Close()
	dir := filepath.Join(t.TempDir(), "run")
	if original.FS() == nil {
		must(os.Mkdir(dir, 0o700))
		must(os.Link(path, filepath.Join(dir, store.HistoryFile)))
	} else {
		must(os.CopyFS(dir, os.DirFS(filepath.Dir(original.HistoryPath()))))
	}
	saved, err := store.Open("", dir)
	must(err)
	defer saved.Close()
	checked, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: time.Hour})
	must(err)
	r = checked.Report()
	must(checked.PreserveFindings(nil))

	bundle, err := os.Create(filepath.Join(t.TempDir(), "run.zip"))
	must(err)
	must(saved.Pack(bundle))
	must(bundle.Close())
	alone := filepath.Join(t.TempDir(), filepath.Base(saved.HistoryPath()))
	must(os.Link(saved.HistoryPath(), alone))
	return r, []string{dir, bundle.Name(), alone}
}

func TestAFailureHasOneIdentityInEveryFormOfItsRun(t *testing.T) {
	t.Parallel()
	for _, path := range runsOfEveryKind(t) {
		r, forms := finish(t, path)
		for _, form := range forms {
			if diff := cmp.Diff(failureNames(checked(t, form)), failureNames(r)); diff != "" {
				t.Errorf("%s as %s (-got +want):\n%s", filepath.Base(path), filepath.Base(form), diff)
			}
		}
	}
}

func TestEachIncidentHasItsName(t *testing.T) {
	t.Parallel()
	for name, in := range incidents() {
		r := checked(t, saveIncidents(t, &placedIncident{in, name, "n2"}))
		if got := failureNames(r); !slices.Equal(got, []string{in.failure}) {
			t.Errorf("%s: got %q, want %q", name, got, in.failure)
		}
	}
}

func TestAFailureKeepsItsIdentityBesideAnother(t *testing.T) {
	t.Parallel()
	pairs, rng := crashesOfOneNode(), rand.New(rand.NewPCG(2, 2))
	for range 25 {
		pairs = append(pairs, randomIncidents(rng))
	}
	for _, pair := range pairs {
		first, second := pair[0], pair[1]
		r := checked(t, saveIncidents(t, first, second))
		want := slices.Sorted(slices.Values([]string{first.failure, second.failure}))
		if got := failureNames(r); !slices.Equal(got, want) {
			t.Errorf("%s on %s, then %s on %s: got %q, want %q", first.name, first.node, second.name,
				second.node, got, want)
		}
		for _, f := range r.Failures { // each problem of an exit must have the name of its own crash
			if exits := countExits(r, f); exits > 1 {
				t.Errorf("%s, then %s: %q has %d exits", first.name, second.name, f.Name, exits)
			}
		}
		if got := news(paste(t, Entry("", cause.ParseID(first.failure), today), today),
			r); got != second.failure {
			t.Errorf("with %s known, got the new failures %q, want %q", first.name, got, second.failure)
		}
	}
}

// countExits counts the exits of processes that belong to a failure.
func countExits(r *runreport.Report, f failure.Failure) (n int) {
	for _, p := range f.Problems {
		for _, found := range r.Evidence.FindingsOf(p) {
			if found.Exit != nil {
				n++
			}
		}
	}
	return n
}

func TestAReleasedNameDoesNotCoverASeparateOutage(t *testing.T) {
	all := incidents()
	r := checked(t, saveIncidents(t, &placedIncident{incident: all["read-only leader"]},
		&placedIncident{incident: all["expired lease"]}))
	known := paste(t, Entry("", cause.ParseID("unavailable: no service in the cluster"), today), today)
	if got, want := news(known, r), all["read-only leader"].failure; got != want {
		t.Errorf("got the new failures %q, want %q", got, want)
	}
}

func TestOfferedEntriesAcceptTheirRun(t *testing.T) {
	t.Parallel()
	for _, path := range runsOfEveryKind(t) {
		r, name := checked(t, path), filepath.Base(path)
		if r.Verdict != check.Invalid {
			continue
		}
		want := failure.Known
		if strings.HasPrefix(name, "bug-B27") { // it was too short to increment a counter
			want = failure.Unknown
		}
		if got := paste(t, offeredEntries(r), today).Apply(r.Evidence).Outcome; got != want {
			t.Errorf("%s is %v with its entries, want %v:\n%s", name, got, want, offeredEntries(r))
		}
	}
}

func TestAKnownIssueAcceptsOnlyWhatItsFailureHasBlocked(t *testing.T) {
	for _, c := range []struct {
		class, blockedBy string
		want             failure.Outcome
	}{
		{"no progress", "outage", failure.Known},
		{"node died", "outage", failure.Known},
		{"stale read", "failure", failure.Known},
		{"stale read", "outage", failure.Unknown},
		{"no progress", "", failure.Unknown},
	} {
		r := invalidReport(
			check.Result{Checker: "a", Validity: check.Invalid, Findings: []check.Finding{{Class: c.class}}},
			check.Result{Checker: "b", Validity: check.Unknown, BlockedBy: c.blockedBy},
			check.Result{Checker: "c", Validity: check.Valid})
		if got := paste(t, offeredEntries(r), today).Apply(r.Evidence).Outcome; got != c.want {
			t.Errorf("%s, with a checker blocked by %q: got %v, want %v", c.class, c.blockedBy, got, c.want)
		}
	}
}
