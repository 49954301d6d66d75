package resultfiles

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// These releases stored no records of failures. The folder nights has what they left after
//
//	raftcheck suite night.yaml --jobs 1 --budget 14s --fake BUGS
//
// with a new build on each night. BUGS was local-reads,crash on the first night, and local-reads on
// the second. Only 9411b744 had a third night, without bugs. The crash has a saved plan. The stale
// read was a known issue and has none; the matrix showed it in 1 of 1 run of each build.
var withoutRecords = []struct {
	release
	passesLeft int // of the stale read
}{{release{commit: "9411b744"}, 18}, {release{commit: "1dbd9d4a"}, 19}}

func TestNightsWithoutRecordsOpenWhole(t *testing.T) {
	for _, r := range withoutRecords {
		s, old, current := r.reopen(t, "nights/suite.json")
		if lost := lostValues("", old, current); lost != nil {
			t.Errorf("%s: these values of suite.json were lost: %q", r.commit, lost)
		}
		var l night.OpenFailures
		var oldList, currentList any
		stored := r.read(t, "nights/open/night-9785bb.json")
		err := errors.Join(json.Unmarshal(stored, &l), json.Unmarshal(stored, &oldList))
		l.Record(&s.Results)
		written, writeErr := json.Marshal(l)
		if err := errors.Join(err, writeErr, json.Unmarshal(written, &currentList)); err != nil {
			t.Fatal(err)
		}
		if lost := lostValues("", oldList, currentList); lost != nil || len(l.Open) != 1 {
			t.Errorf("%s: these values of the open failures were lost: %q", r.commit, lost)
		}
	}
}

func TestAProofThatBeganWithoutRecordsContinues(t *testing.T) {
	for _, r := range withoutRecords {
		last, _, _ := r.reopen(t, "nights/suite.json")
		matrix := last.Runs[0].Group
		stateAfter := func(passes int, builds []history.Build) night.State {
			run := night.Run{Group: matrix, System: "store", Outcome: failure.Valid, Builds: builds}
			next := &suitereport.Suite{Results: night.Results{Began: last.Began.AddDate(0, 0, 1),
				Runs: slices.Repeat([]night.Run{run}, passes)}}
			next.Remember(last)
			if all := next.Failures(); len(all) > 0 && all[0].Name() == "store: stale read" {
				return all[0].State
			}
			return ""
		}
		fix := []history.Build{{Digest: "sha256:fix"}}
		firstBuild := night.GroupOf(&last.Nights[len(last.Nights)-1], matrix).Builds
		got := []night.State{stateAfter(r.passesLeft-1, fix), stateAfter(r.passesLeft, fix),
			stateAfter(99, firstBuild)}
		if want := []night.State{night.Unseen, night.Fixed, night.Unseen}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", r.commit, got, want)
		}
	}
}
