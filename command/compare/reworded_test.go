package compare

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

const (
	plainCrash    = "cannot open the log: bad checksum"
	detailedCrash = plainCrash + " in a sealed segment"
	otherDetail   = plainCrash + " after a restore"
	probablySame  = "NEW's message differs, but it is probably the same crash"
)

func panicking(messages ...string) runtest.Run { return runtest.Run{Panics: messages} }

// crashingAtRates returns builds that panic with their message in a share of the runs with faults.
// An upgrade may have the panics of both.
func crashingAtRates(seed uint64, messages [2]string, rates [2]float64) builds {
	rng := rand.New(rand.NewPCG(seed, 0))
	return func(side int, q run.Request) (r runtest.Run) {
		for build, message := range messages {
			if (build == side || q.Config.UpgradeTo != "") && q.Schedule != nil &&
				rng.Float64() < rates[build] {
				r.Panics = append(r.Panics, message)
			}
		}
		return r
	}
}

func TestARewordedCrashIsOneFailureOfBothBuilds(t *testing.T) {
	for seed := range uint64(6) {
		messages := [2]string{plainCrash, detailedCrash}
		if seed%2 == 1 { // NEW drops the detail
			messages = [2]string{detailedCrash, plainCrash}
		}
		s := simulationOf(crashingAtRates(seed, messages, [2]float64{0.9, 0.9}))
		r := s.gate(t)
		if r.Verdict != noWorse || r.Pairs == 0 || len(r.Failures) != 1 || len(r.Notes) > 0 {
			t.Fatalf("seed %d: want a clearance with speed and one failure, got\n%s", seed, textOf(r))
		}
		f := r.Failures[0]
		if f.Origin != inBoth || f.Name.String() != "node crashed: "+messages[newSide] ||
			f.OldMessage != "node crashed: "+messages[oldSide] || f.NewMessage != f.Name.String() {
			t.Errorf("seed %d: got %+v", seed, f)
		}
		var markdown strings.Builder
		if err := r.writeMarkdown(&markdown); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{textOf(r), markdown.String(), htmlOf(t, r.page())} {
			_, rest, _ := strings.Cut(text, probablySame)
			if _, rest, _ = strings.Cut(rest, f.OldMessage); !strings.Contains(rest, f.NewMessage) {
				t.Errorf("seed %d: want both messages in\n%s", seed, text)
			}
		}
		s.known = readKnown(t, f.KnownEntry)
		if r := s.gate(t); r.Verdict != noWorse || len(r.Failures)+len(r.Notes) > 0 {
			t.Errorf("seed %d: the entries\n%sleave\n%s", seed, f.KnownEntry, textOf(r))
		}
	}
}

func TestARewordedCrashIsComparedWithoutASearch(t *testing.T) {
	r := simulationOf(always(panicking(plainCrash), panicking(detailedCrash))).plain(t)
	if r.Verdict != noWorse || len(r.Failures) != 1 || !strings.Contains(textOf(r), probablySame) {
		t.Errorf("want one failure of both builds, got\n%s", textOf(r))
	}
}

func TestARewordedCrashHidesNoRegression(t *testing.T) {
	const unrelated = "the vote was lost"
	for _, c := range []struct {
		why          string
		builds       builds
		origin, name string
	}{
		{"only NEW crashes", underFaults(panicking(), panicking(detailedCrash)), newInBuild,
			detailedCrash},
		{"NEW has an unrelated crash too",
			underFaults(panicking(plainCrash), panicking(detailedCrash, unrelated)), newInBuild, unrelated},
		{"a second message of NEW resembles only its first",
			underFaults(panicking(detailedCrash), panicking(plainCrash, otherDetail)), newInBuild,
			otherDetail},
		{"NEW crashes much more often",
			crashingAtRates(3, [2]string{plainCrash, detailedCrash}, [2]float64{0.3, 1}), moreFrequent,
			detailedCrash},
	} {
		r := simulationOf(c.builds).gate(t)
		want := c.origin + ": node crashed: " + c.name + " ("
		if r.Verdict != worse || !strings.Contains(textOf(r), want) {
			t.Errorf("%s: want a rejection with %q, got\n%s", c.why, want, textOf(r))
		}
		for _, f := range r.Failures {
			if f.Worse && f.KnownEntry != "" {
				t.Errorf("%s: the gate offers to accept %s", c.why, f.Name)
			}
		}
	}
}
