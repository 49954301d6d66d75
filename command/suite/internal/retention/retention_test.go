package retention

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
)

func day(n int) time.Time { return time.Date(2026, time.March, n, 3, 0, 0, 0, time.UTC) }

func runOf(n int) string { return store.NewID(day(n), "set", 1) }

// withRuns returns a directory with the files, and a run of 1 kB without a report in each of dirs.
func withRuns(t *testing.T, files fstest.MapFS, dirs ...string) string {
	t.Helper()
	for _, dir := range dirs {
		if strings.HasPrefix(dir, "bisect/") {
			dir += "/" + runOf(1)
		}
		files[dir+"/nodes/n1.log"] = &fstest.MapFile{Data: make([]byte, 1000)}
	}
	root := filepath.Join(t.TempDir(), "[odd]")
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}

func existing(root string, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, err := os.Stat(filepath.Join(root, name))
		return err != nil
	})
}

func TestTheOldestGoFirst(t *testing.T) {
	runs := []string{runOf(1), "controls/" + runOf(2), "bisect/" + runOf(3) + "/0123abcd", runOf(4),
		runOf(5)}
	for _, c := range []struct {
		name    string
		limits  Limits
		removed int
	}{
		{"within the limits", Limits{OldestNightStart: day(1), SizeBytes: 5000}, 0},
		{"by age", Limits{OldestNightStart: day(3).Add(time.Millisecond)}, 2},
		{"by size", Limits{SizeBytes: 2500}, 3},
		{"tonight stays in any case", Limits{SizeBytes: 1}, 4},
	} {
		root := withRuns(t, fstest.MapFS{}, runs...)
		c.limits.NightStart = day(5).Add(time.Millisecond)
		res, err := Prune(root, filepath.Join(root, "suite"), c.limits, nil)
		d := cmp.Diff(existing(root, runs), runs[c.removed:])
		if d != "" || err != nil || res.Removed != c.removed {
			t.Errorf("%s: got %+v and %v; left (-got +want):\n%s", c.name, res, err, d)
		}
	}
}

func TestOnlyUnusedRunsOfRaftcheckGo(t *testing.T) {
	naming := func(n int) *fstest.MapFile {
		return &fstest.MapFile{Data: fmt.Appendf(nil, `{"run":%q}`, runOf(n))}
	}
	bisection := "bisect/" + runOf(1) + "/0123abcd"
	stay := []string{"baseline", runOf(1) + ".bak", runOf(1) + "-2", runOf(2), runOf(3), runOf(4),
		runOf(5), bisection}
	root := withRuns(t, fstest.MapFS{
		runOf(1) + "-2/history.jsonl": naming(1), // a copy
		runOf(2) + "/notes.md":        {},
		"explore/suite.json":          naming(4),
		"a/b/suite.json":              naming(5),
		"suite/suite.json":            naming(1), // the caller decides which of its runs stay
	}, append(stay, runOf(1))...)
	running, err := store.Create(root, runOf(6))
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	lock, err := dirlock.Lock(filepath.Join(root, bisection))
	if err != nil || running.Hold() != nil || Register(root, filepath.Join(root, "a/b")) != nil {
		t.Fatal("could not prepare the directory", err)
	}
	defer lock.Close()
	t.Chdir(root)
	_, err = Prune(root, "suite", Limits{NightStart: day(9), OldestNightStart: day(9)},
		[]string{"suite/../" + runOf(3) + "/report.html"})
	stay = append(stay, runOf(6))
	if d := cmp.Diff(existing(root, append(stay, runOf(1))), stay); d != "" || err != nil {
		t.Errorf("error %v; left (-got +want):\n%s", err, d)
	}
}

func TestBisectionsAndRatesGoOnlyIfUnchanged(t *testing.T) {
	dir, log := "bisect/"+runOf(1)+"/0000000", strings.Repeat("a", 40)+".log"
	edited := []string{dir + "1/" + log, "replays/" + runOf(1) + ".json"}
	stay := append([]string{dir + "2/notes.txt", dir + "3/" + runOf(2) + "/nodes/notes.txt",
		"replays/history-mine.json", "replays/" + runOf(1) + "-old.json"}, edited...)
	all := append([]string{dir + "4/" + log, dir + "4/runs.json", "replays/" + runOf(2) + ".json"},
		stay...)
	files := fstest.MapFS{}
	for _, name := range all {
		files[name] = &fstest.MapFile{}
	}
	root := withRuns(t, files)
	for _, name := range edited {
		path := filepath.Join(root, name)
		recordAndEdit(t, filepath.Dir(path), filepath.Base(path))
	}
	later := time.Now().AddDate(10, 0, 0)
	_, err := Prune(root, "suite", Limits{NightStart: later, OldestNightStart: later}, nil)
	if d := cmp.Diff(existing(root, all), stay); d != "" || err != nil {
		t.Errorf("error %v; left (-got +want):\n%s", err, d)
	}
}

// recordAndEdit records files in dir, and then edits the first of them.
func recordAndEdit(t *testing.T, dir string, names ...string) {
	t.Helper()
	if err := runsdir.Record(dir, names...); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, names[0]), []byte("mine"), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyUnusedPlansOfRaftcheckGo(t *testing.T) {
	ours := &fstest.MapFile{Data: []byte("# yaml-language-server: x\n# raftcheck replay x\n")}
	stay := []string{"plans/open-0123ab.yaml", "plans/copy-0123ab.yaml", "plans/edited-0123ab.yaml"}
	const old = "plans/old-0123ab.yaml"
	out := withRuns(t, fstest.MapFS{stay[0]: ours, stay[1]: ours, stay[2]: ours, old: ours})
	recordAndEdit(t, out, stay[2], stay[0], old)
	err := PrunePlans(out, time.Now().Add(time.Hour), []string{filepath.Join(out, stay[0])})
	if d := cmp.Diff(existing(out, append(stay, old)), stay); d != "" || err != nil {
		t.Errorf("error %v; left (-got +want):\n%s", err, d)
	}
}
