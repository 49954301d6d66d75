package trackrecord

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/dev/internal/mutants"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

var (
	sampleCommit = flag.String("sample.commit", "", "the commit of the raftcheck on the PATH")
	sampleSeed   = flag.Int("sample.seed", 1, "seed of the sample and of the searches")
	sampleSize   = flag.Int("sample.size", 0, "how many mutants to try; 0 is all")
	sampleBudget = flag.String("sample.budget", "1m", "time limit for each search")
	sampleUntil  = flag.Duration("sample.until", 0, "try no further mutant after this; 0 is never")
)

// sample is a measurement of one commit, as saved in docs/results.
type sample struct {
	Commit  string `json:"commit"`
	Machine string `json:"machine"`
	Command string `json:"command"`
	Budget  string `json:"budget"` // of each search
	Pool    int    `json:"pool"`   // how many mutants there were to choose from
	// Count of Of mutants were found.
	Count int        `json:"count"`
	Of    int        `json:"of"`
	Head  []string   `json:"head"`
	Rows  [][]string `json:"rows"`
}

const sampleFile = root + "/docs/results/mutants.json"

// save replaces the file of the sample, and records the command that repeats it.
func (s sample) save(t *testing.T) {
	t.Helper()
	s.Commit, s.Machine = *sampleCommit, machine()
	s.Command = fmt.Sprintf("make sample SEED=%d SIZE=%d BUDGET=%s", *sampleSeed, s.Of, s.Budget)
	if flags := os.Getenv("RAFTCHECK_FLAGS"); flags != "" {
		s.Command += " FLAGS='" + flags + "'"
	}
	if err := output.SaveState(sampleFile, s); err != nil {
		t.Fatal(err)
	}
}

func machine() string {
	model := runtime.GOARCH
	info, _ := os.ReadFile("/proc/cpuinfo") // without it, the architecture must do
	if m := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(info); m != nil {
		model = string(m[1])
	}
	return fmt.Sprintf("%d CPUs (%s)", runtime.NumCPU(), model)
}

// shuffled sorts mutants by the SHA-256 of "SEED ID", so that a new mutant does not reorder the
// others.
func shuffled(seed int, all []*mutants.Mutant) []*mutants.Mutant {
	key := func(m *mutants.Mutant) []byte {
		sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", seed, m.ID))
		return sum[:]
	}
	return slices.SortedFunc(slices.Values(all), func(a, b *mutants.Mutant) int {
		return bytes.Compare(key(a), key(b))
	})
}

// TestSample searches once for each mutant of a random sample, with the raftcheck on the PATH. It
// saves the result after each mutant, whatever the outcome.
func TestSample(t *testing.T) {
	if *sampleCommit == "" {
		t.Skip("it needs the machine alone; make sample")
	}
	all, err := mutants.Load(filepath.Join(root, "dev/mutants"))
	if err != nil {
		t.Fatal(err)
	}
	all = slices.DeleteFunc(all, func(m *mutants.Mutant) bool {
		return strings.HasPrefix(m.Note, "equivalent")
	})
	s := sample{Budget: *sampleBudget, Pool: len(all),
		Head: []string{"mutant", "the mistake", "found after", "as"}}
	began := time.Now()
	for _, m := range shuffled(*sampleSeed, all)[:min(cmp.Or(*sampleSize, s.Pool), s.Pool)] {
		finding, took := searchForMutant(t, m.ID)
		after := "missed"
		if finding != "" {
			s.Count++
			after = fmt.Sprintf("%.0f s", took.Seconds())
		}
		s.Of++
		s.Rows = append(s.Rows, []string{m.ID, m.Title, after, finding})
		t.Log(m.ID, after, finding)
		s.save(t)
		if *sampleUntil > 0 && time.Since(began) > *sampleUntil {
			return
		}
	}
}

// searchForMutant returns the first finding of a search, or "", and how long the search took.
func searchForMutant(t *testing.T, id string) (finding string, took time.Duration) {
	t.Helper()
	results := filepath.Join(t.TempDir(), "hunt.json")
	out, failed := shell(t, fmt.Sprintf(
		"exec raftcheck-dev mutants hunt %s --searches 1 --budget %s --seed %d --results %q %s",
		id, *sampleBudget, *sampleSeed, results, os.Getenv("RAFTCHECK_FLAGS")))
	var searches [1]struct {
		Found string        `json:"found"`
		Took  time.Duration `json:"took_ns"`
	}
	if err := readJSON(results, &searches); err != nil {
		t.Fatalf("the search for %s left no results: %v, %v\n%s", id, failed, err, out)
	}
	return searches[0].Found, searches[0].Took
}
