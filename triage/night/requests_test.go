package night

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// nightAfter returns a night of valid runs with these requests. last may be nil.
func nightAfter(last *Results, runs ...[]Request) *Results {
	s := &Results{}
	if last != nil {
		*s = last.HandOn()
	}
	for i, requests := range runs {
		s.Runs = append(s.Runs, Run{Name: fmt.Sprint("run ", i), Group: "g", System: "store",
			Outcome: failure.Valid, Requests: requests})
	}
	return s
}

// submits returns n runs with the same figures for the write submit.
func submits(n, accepted, sent int) [][]Request {
	return slices.Repeat([][]Request{{
		{Name: "submit", Tries: confidence.Tries{Tried: sent, Evidence: accepted}},
		{Name: "jobs", Read: true, Tries: confidence.Tries{Tried: 6, Evidence: 6}}}}, n)
}

func TestANightMissesEvidenceThatChanceDoesNotExplain(t *testing.T) {
	read := func(compared int) [][]Request {
		return [][]Request{{
			{Name: "jobs", Read: true, Tries: confidence.Tries{Tried: 6, Evidence: compared}}}}
	}
	for _, c := range []struct {
		why            string
		green, tonight [][]Request
		isLost         bool
	}{
		{"a write is always refused", submits(1, 20, 50), submits(1, 0, 50), true},
		{"it was tried a little less", submits(4, 20, 50), submits(3, 0, 45), true},
		{"most runs had accepted it", append(submits(15, 5, 50), submits(5, 0, 50)...),
			submits(20, 0, 50), true},
		{"a read is no longer compared", read(6), read(0), true},
		{"it is accepted once", submits(1, 20, 50), submits(1, 1, 50), false},
		{"it was accepted once in 500 tries", submits(1, 1, 500), submits(1, 0, 500), false},
		{"one run in ten had accepted it", append(submits(1, 50, 50), submits(9, 0, 50)...),
			submits(10, 0, 50), false},
		{"it was hardly tried", submits(1, 20, 50), submits(1, 0, 2), false},
		{"it was not sent", submits(1, 50, 50), submits(1, 0, 0), false},
		{"it was never accepted", submits(1, 0, 50), submits(1, 0, 50), false},
		{"it was removed", submits(1, 20, 50), read(6), false},
	} {
		s := nightAfter(nightAfter(nil, c.green...), c.tonight...)
		if got := s.Judge(); (got == failure.Unknown) != c.isLost {
			t.Errorf("%s: the night is %s: %q", c.why, got, s.Doubts())
		}
	}
}

func TestTheLastGreenNightOutlastsOtherNights(t *testing.T) {
	s := nightAfter(nil, submits(2, 20, 50)...)
	s = nightAfter(s, submits(1, 0, 1)...) // green, since it tried too little
	for i := range 2 * NightsKept {
		s = nightAfter(s, submits(2, 0, 50)...)
		const want = "the write submit of store was accepted 0 of 100 times, but 40 of 100 in the last"
		if got := strings.Join(s.Doubts(), "\n"); !strings.HasPrefix(got, want) {
			t.Fatalf("night %d: got %q, want %q", i, got, want)
		}
	}
	const want = "0 of 1 writes accepted; 1 of 1 reads compared; no evidence for submit; " +
		"0 of 2 runs compared with a calm cluster"
	if got := s.DescribeRequests(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s = nightAfter(s, submits(1, 0, 0)[0][1:]) // the user removes the write
	if s = nightAfter(s, submits(2, 0, 50)...); s.Judge() != failure.Valid {
		t.Errorf("a write that came back has a past: %q", s.Doubts())
	}
}

func TestReplaysAreNoEvidenceForRequests(t *testing.T) {
	s := nightAfter(nightAfter(nil, submits(1, 20, 50)...),
		submits(1, 0, 50)[0], submits(1, 9, 9)[0])
	if s.Runs[1].Observed = failure.Passed; s.Judge() != failure.Unknown {
		t.Errorf("the night is %s", s.Judge())
	}
}

// The store never changes, but a write can succeed only in some runs, and then only sometimes.
func TestChanceRarelyLosesEvidence(t *testing.T) {
	const nights = 1000
	rng, alarms := rand.New(rand.NewPCG(1, 1)), 0
	for range nights {
		ofRuns, ofTries := rng.Float64()*rng.Float64(), rng.Float64()*rng.Float64()
		var s *Results
		for range 2 {
			var runs [][]Request
			for range failure.MinRuns {
				accepted := 0
				if rng.Float64() < ofRuns {
					accepted = int(50*ofTries + rng.Float64())
				}
				runs = append(runs, submits(1, accepted, 50)...)
			}
			s = nightAfter(s, runs...)
		}
		alarms += len(s.Doubts())
	}
	if alarms > nights/1000 {
		t.Errorf("%d false alarms in %d nights", alarms, nights)
	}
}

func TestSteeringLosesNoEvidence(t *testing.T) {
	s := nightAfter(nightAfter(nil, submits(20, 20, 50)...), submits(20, 0, 50)...)
	for i := range s.Runs {
		s.Runs[i].Avoided = []string{"create-queue"}
	}
	if got := s.Judge(); got != failure.Valid {
		t.Errorf("the night is %s: %q", got, s.Doubts())
	}
}
