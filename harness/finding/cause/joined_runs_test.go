package cause

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// savedRun has the "failures" from the report.json of a run of raftnode with one mutant. The runs
// had three nodes, and 12 s of partitions, pauses, kills and power failures. HeldOut runs were not
// used to tune the rules.
type savedRun struct {
	Mutant   string         `json:"mutant"`
	HeldOut  bool           `json:"held_out"`
	Failures []savedFailure `json:"failures"`
}

type savedFailure struct {
	Name      string     `json:"name"`
	Sightings []Sighting `json:"sightings"`
}

// readRuns returns the saved runs. Without traces, they have only what any store would show.
func readRuns(t *testing.T, heldOut, traces bool) (runs []savedRun) {
	t.Helper()
	file, err := os.Open("testdata/mutant_runs.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	in, err := gzip.NewReader(file)
	if err == nil {
		err = json.NewDecoder(in).Decode(&runs)
	}
	if err != nil {
		t.Fatal(err)
	}
	for i := range runs {
		var kept []savedFailure
		for _, f := range runs[i].Failures {
			f.Sightings = slices.DeleteFunc(f.Sightings, func(s Sighting) bool {
				return !traces && (strings.HasPrefix(s.Checker, "trace-") || s.Checker == "re-execution")
			})
			if traces || len(f.Sightings) > 0 {
				kept = append(kept, f)
			}
		}
		runs[i].Failures = kept
	}
	return slices.DeleteFunc(runs,
		func(r savedRun) bool { return r.HeldOut != heldOut || r.Failures == nil })
}

// joined returns the failures of a run with the bugs of a and b. The events of b move by up to ten
// seconds, and to other nodes. The keys stay, as if both bugs met the same clients.
func joined(a, b savedRun, random *rand.Rand) []savedFailure {
	all := slices.Clone(a.Failures)
	shift, nodes := time.Duration(random.IntN(20_000)-10_000)*time.Millisecond, random.Perm(3)
	for _, f := range b.Failures {
		into := collect.FindOrAdd(&all, savedFailure{Name: f.Name},
			func(o savedFailure) bool { return o.Name == f.Name })
		for _, s := range f.Sightings {
			s.From, s.To, s.Nodes = s.From+shift, s.To+shift, slices.Clone(s.Nodes)
			for i, node := range s.Nodes {
				s.Nodes[i] = fmt.Sprint("n", 1+nodes[node[1]-'1'])
			}
			into.Sightings = append(slices.Clip(into.Sightings), s)
		}
	}
	return all
}

// ranked returns the failures, the nearest to the root cause first.
func ranked(all []savedFailure) []savedFailure {
	distance := func(f savedFailure) int {
		_, least := Of(f.Name)
		for i, s := range f.Sightings {
			if _, d := Of(s.Class); i == 0 || d < least {
				least = d
			}
		}
		return least
	}
	return slices.SortedStableFunc(slices.Values(all),
		func(a, b savedFailure) int { return distance(a) - distance(b) })
}

// byEvidence and byRank return the names of the independent failures.
func byEvidence(all []savedFailure) (names []string) {
	all = ranked(all)
	var sightings [][]Sighting
	for _, f := range all {
		sightings = append(sightings, f.Sightings)
	}
	for i, cause := range Links(sightings) {
		if cause < 0 {
			names = append(names, all[i].Name)
		}
	}
	return names
}

func byRank(all []savedFailure) (names []string) {
	all = ranked(all)
	for i, f := range all {
		explains := func(o savedFailure) bool { return Explains(ParseID(o.Name), ParseID(f.Name)) }
		if !slices.ContainsFunc(all[:i], explains) {
			names = append(names, f.Name)
		}
	}
	return names
}

// errorRates returns the percentage of joined runs in which a bug has no independent failure left,
// the percentage of single runs with several independent failures, and the most failures in a run.
// It joins no bugs whose failures have the same name, since nothing can tell those apart.
func errorRates(
	runs []savedRun, independent func([]savedFailure) []string,
) (merged, split float64, most int) {
	for _, r := range runs {
		n := len(independent(r.Failures))
		if most = max(most, n); n > 1 {
			split++
		}
	}
	random, pairs := rand.New(rand.NewPCG(1, 2)), 0.0
	for range 2000 {
		a, b := runs[random.IntN(len(runs))], runs[random.IntN(len(runs))]
		ofA, ofB := independent(a.Failures), independent(b.Failures)
		if a.Mutant == b.Mutant || overlap(ofA, ofB) {
			continue
		}
		pairs++
		if ofBoth := independent(joined(a, b, random)); !overlap(ofBoth, ofA) || !overlap(ofBoth, ofB) {
			merged++
		}
	}
	return 100 * merged / pairs, 100 * split / float64(len(runs)), most
}

func TestJoinedRunsKeepTheirBugsApart(t *testing.T) {
	for _, heldOut := range []bool{false, true} {
		for _, traces := range []bool{true, false} {
			runs := readRuns(t, heldOut, traces)
			merged, split, most := errorRates(runs, byEvidence)
			mergedByRank, splitByRank, _ := errorRates(runs, byRank)
			t.Logf("held out %v, traces %v, %d runs: two bugs merged in %.0f %% (by rank alone %.0f %%), "+
				"one bug split in %.0f %% (%.0f %%), into at most %d failures", heldOut, traces, len(runs),
				merged, mergedByRank, split, splitByRank, most)
			if merged > 33 || split > 20 || most > 3 {
				t.Error("want at most 33 % merged, and 20 % split into at most 3 failures")
			}
		}
	}
}
