// Package savedruns checks saved runs whose verdicts are known, to show what a change of the
// checkers changes. `make regress` runs it.
package savedruns

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
)

var update = flag.Bool("update", false, "expect from now on what the checkers say today")

// checkLimit is generous, so that a busy machine gets the same verdicts as an idle one.
const checkLimit = 10 * time.Minute

// TestSavedVerdicts checks every run of a corpus and lists what differs from the expected verdicts.
// The corpus is testdata, or the directory that RAFTCHECK_CORPUS names. The expected verdict is
// that of the program RAFTCHECK_OLD, if it is set; otherwise the transcript beside the run; and
// without one the verdict that was saved with the run.
func TestSavedVerdicts(t *testing.T) {
	dir := cmp.Or(os.Getenv("RAFTCHECK_CORPUS"), "testdata")
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex // guards want and got, the transcripts by the names of the runs
	want, got := map[string]string{}, map[string]string{}
	t.Run("run", func(t *testing.T) {
		for _, e := range entries {
			if !e.IsDir() && filepath.Ext(e.Name()) != ".zip" {
				continue
			}
			name := strings.TrimSuffix(e.Name(), ".zip")
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				then, today := verdicts(t, filepath.Join(dir, e.Name()))
				mu.Lock()
				defer mu.Unlock()
				want[name], got[name] = then, today
			})
		}
	})
	if len(got) == 0 {
		t.Fatalf("no run was checked in %s", dir)
	}
	for _, d := range compare(want, got) {
		t.Error(d)
	}
	t.Logf("%d runs were checked", len(got))
}

// verdicts returns the transcripts of what is expected of a run and of what the checkers say today.
func verdicts(t *testing.T, path string) (want, got string) {
	t.Helper()
	saved, err := store.Open("", path)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	j, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: checkLimit})
	if err != nil {
		t.Fatal(err)
	}
	var doc bytes.Buffer
	if err := j.Verdict.WriteJSON(&doc); err != nil {
		t.Fatal(err)
	}
	if got, err = transcript(doc.Bytes()); err != nil {
		t.Fatal(err)
	}
	golden := strings.TrimSuffix(path, ".zip") + ".txt"
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err = expected(t, saved, path, golden); err != nil {
		t.Fatal(err)
	}
	return want, got
}

func expected(t *testing.T, saved *store.Run, path, golden string) (string, error) {
	t.Helper()
	if old := os.Getenv("RAFTCHECK_OLD"); old != "" {
		cmd := exec.CommandContext(t.Context(), old, "check", "--json", "--check-limit",
			checkLimit.String(), path)
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		doc, err := cmd.Output() // the exit code tells the verdict, too
		if len(doc) == 0 {
			return "", fmt.Errorf("%s: %w: %s", cmd, err, &stderr)
		}
		return transcript(doc)
	}
	text, err := os.ReadFile(golden)
	if !errors.Is(err, fs.ErrNotExist) {
		return string(text), err
	}
	doc, err := fs.ReadFile(saved.FS(), store.VerdictFile)
	if err != nil {
		return "", err
	}
	return transcript(doc)
}
