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

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/node/mutants"
)

var (
	sampleCommit = flag.String("sample.commit", "", "the commit of the raftcheck on the PATH")
	sampleSeed   = flag.Int("sample.seed", 1, "seed of the lot and of the searches")
	sampleSize   = flag.Int("sample.size", 0, "how many bugs to draw; 0 is all")
	sampleBudget = flag.String("sample.budget", "1m", "time limit for each search")
	sampleUntil  = flag.Duration("sample.until", 0, "begin no further bug after this time; 0 is never")
)

// sample is a measurement of one commit, as saved in docs/results.
type sample struct {
	Commit  string `json:"commit"`
	Machine string `json:"machine"`
	Command string `json:"command"`
	Budget  string `json:"budget,omitempty"` // of each search
	Pool    int    `json:"pool,omitempty"`   // how many bugs were in the lot
	// Count of Of bugs were found, or runs were invalid.
	Count int        `json:"count"`
	Of    int        `json:"of"`
	Head  []string   `json:"head"`
	Rows  [][]string `json:"rows"`
}

func sampleFile(part string) string { return filepath.Join(root, "docs/results", part+".json") }

// save replaces the file of a part, and records the command that repeats the sample.
func (s sample) save(t *testing.T, part string) {
	t.Helper()
	s.Commit, s.Machine = *sampleCommit, machine()
	s.Command = fmt.Sprintf("make sample PART=%s SEED=%d", part, *sampleSeed)
	if s.Pool > 0 {
		s.Command += fmt.Sprintf(" SIZE=%d", s.Of)
	}
	if s.Budget != "" {
		s.Command += " BUDGET=" + s.Budget
	}
	if flags := os.Getenv("RAFTCHECK_FLAGS"); flags != "" {
		s.Command += " FLAGS='" + flags + "'"
	}
	if err := output.SaveState(sampleFile(part), s); err != nil {
		t.Fatal(err)
	}
}

func machine() string {
	model := runtime.GOARCH
	info, _ := os.ReadFile("/proc/cpuinfo") // without it, the architecture must do
	if m := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(info); m != nil {
		model = string(m[1])
	}
	return fmt.Sprintf("%d processors (%s)", runtime.NumCPU(), model)
}

// lot sorts bugs by the SHA-256 of "SEED NAME", so that a new bug does not reorder the others.
func lot[T any](seed int, all []T, name func(T) string) []T {
	ticket := func(b T) []byte {
		sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", seed, name(b)))
		return sum[:]
	}
	return slices.SortedFunc(slices.Values(all), func(a, b T) int {
		return bytes.Compare(ticket(a), ticket(b))
	})
}

// measure tries the first bugs of a lot, and saves the sample after each bug. try adds the rows.
func measure[T any](t *testing.T, part string, s *sample, drawn []T, try func(T) (found bool)) {
	t.Helper()
	began := time.Now()
	s.Pool = len(drawn)
	for _, b := range drawn[:min(cmp.Or(*sampleSize, s.Pool), s.Pool)] {
		before := len(s.Rows)
		if try(b) {
			s.Count++
		}
		s.Of++
		t.Logf("%q", s.Rows[before:])
		s.save(t, part)
		if *sampleUntil > 0 && time.Since(began) > *sampleUntil {
			return
		}
	}
}

// TestSample measures the raftcheck on the PATH. A bad result is saved like a good result.
func TestSample(t *testing.T) {
	if *sampleCommit == "" {
		t.Skip("it needs the machine alone; make sample")
	}
	t.Run("planted", samplePlanted)
	t.Run("real", sampleReal)
	t.Run("clean", sampleClean)
}

// samplePlanted searches once for each planted bug that it draws.
func samplePlanted(t *testing.T) {
	all, err := mutants.Load(filepath.Join(root, "node/mutants"))
	if err != nil {
		t.Fatal(err)
	}
	all = slices.DeleteFunc(all, func(m *mutants.Mutant) bool {
		return strings.HasPrefix(m.Note, "equivalent")
	})
	drawn := lot(*sampleSeed, all, func(m *mutants.Mutant) string { return m.ID })
	s := &sample{Budget: *sampleBudget, Head: []string{"bug", "the mistake", "found after", "as"}}
	measure(t, "planted", s, drawn, func(m *mutants.Mutant) bool {
		results := filepath.Join(t.TempDir(), "hunt.json")
		out, failed := shell(t, fmt.Sprintf(
			"exec raftcheck mutants hunt %s --campaigns 1 --budget %s --seed %d --results %q %s",
			m.ID, s.Budget, *sampleSeed, results, os.Getenv("RAFTCHECK_FLAGS")))
		var searches [1]struct {
			Found string        `json:"found"`
			Took  time.Duration `json:"took_ns"`
		}
		if err := readJSON(results, &searches); err != nil {
			t.Fatalf("the hunt for %s left no results: %v, %v\n%s", m.ID, failed, err, out)
		}
		found, after := searches[0].Found, "missed"
		if found != "" {
			after = fmt.Sprintf("%.0f s", searches[0].Took.Seconds())
		}
		s.Rows = append(s.Rows, []string{m.ID, m.Title, after, found})
		return found != ""
	})
}

// sampleReal draws from the bugs whose programs examples/build.sh builds. It makes one run of the
// first affected version, and one run of the first control.
func sampleReal(t *testing.T) {
	all := slices.DeleteFunc(readList(t), func(b bug) bool {
		return b.Bring || !programPattern.MatchString(b.commands())
	})
	store := sampleStore("real")
	once := func(b bug, version string, control bool) (text string, found bool) {
		runs := series{bug: b, command: b.command(version, control),
			store: filepath.Join(store, fmt.Sprintf("%s-control-%t", b.name(), control))}
		runs.makeRuns(t, 1)
		if runs.found > 0 {
			return version + ": shown", true
		}
		return strings.Join(append([]string{version + ": not shown"}, runs.others...), "; "), false
	}
	s := &sample{Head: []string{"bug", "affected version", "control"}}
	measure(t, "real", s, lot(*sampleSeed, all, bug.name), func(b bug) bool {
		affected, found := once(b, b.Affected[0].version, false)
		control := "none"
		if len(b.Control) > 0 {
			control, _ = once(b, b.Control[0].version, true)
		}
		s.Rows = append(s.Rows, []string{b.name(), affected, control})
		return found
	})
}

// sampleClean searches raftnode without a planted bug.
func sampleClean(t *testing.T) {
	search := searchOnce(t, fmt.Sprintf("raftcheck explore --seed %d --budget %s", *sampleSeed,
		*sampleBudget), sampleStore("clean"))
	s := sample{Budget: *sampleBudget, Head: []string{"valid", "invalid", "without a verdict"},
		Count: search.Count(report.RunInvalid), Of: len(search.Runs) - search.Count(report.NotRun)}
	if s.Of == 0 || search.Interrupted {
		t.Fatalf("the search was interrupted, or no run ended within %s", s.Budget)
	}
	valid := search.Count(report.RunValid)
	s.Rows = [][]string{{fmt.Sprint(valid), fmt.Sprint(s.Count), fmt.Sprint(s.Of - valid - s.Count)}}
	t.Logf("%q: %q", s.Head, s.Rows[0])
	s.save(t, "clean")
}

// sampleStore returns a new directory for runs, so that a sample counts no earlier run.
func sampleStore(part string) string {
	return "store/sample/" + part + time.Now().UTC().Format("-20060102T150405Z")
}
