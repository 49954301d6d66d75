package runsdir

import (
	"os"
	"path/filepath"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestARunGoesOnlyIfNothingInItIsTheUsers(t *testing.T) {
	const (
		unsealed  = "in a run without checksums"
		during    = "during the run"
		after     = "after the run"
		byCommand = "by a later command"
	)
	for _, c := range []struct {
		name, written string
		stays         bool
	}{
		{"analysis.json", unsealed, true},
		{"nodes/n1.notes.log", unsealed, true},
		{"nodes/n1.crash-1/wal", unsealed, true},
		{"coverage/index.html", unsealed, true},
		{"report.json-2", unsealed, true},
		{"nodes/n1.crash-1.tar.gz", unsealed, false},
		{"nodes/notes.txt", during, true},
		{"coverage/coverage.out", during, false},
		{"nodes/n1.log", after, true},
		{"core-plan.yaml", after, true},
		{"nodes/.n1.log.zst.tmp", after, false},
		{"core-plan.yaml", byCommand, false},
		{"mine.jsonl", byCommand, true},
	} {
		dir := filepath.Join(tempDir(t, files(aRun)), aRun)
		if c.written == after || c.written == byCommand {
			must(t, Seal(dir))
		}
		path := filepath.Join(dir, c.name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, []byte("text"), 0o644))
		switch c.written {
		case during:
			must(t, Seal(dir))
		case byCommand:
			Reseal(dir, c.name)
		}
		restored := filepath.Join(t.TempDir(), aRun) // as from a cache, with new times
		must(t, os.CopyFS(restored, os.DirFS(dir)))
		must(t, Remove(restored))
		if got := hasAny(restored, c.name); got != c.stays {
			t.Errorf("%s, written %s: stays is %v, want %v", c.name, c.written, got, c.stays)
		}
	}
}

func TestAnEditThatKeepsTheSizeIsNoticed(t *testing.T) {
	dir := t.TempDir()
	for _, text := range []string{"runs: 5", "runs: 9"} {
		must(t, os.WriteFile(filepath.Join(dir, "a plan"), []byte(text), 0o644))
		before := IsUnchanged(dir, "a plan")
		must(t, Record(dir, "a plan"))
		if after := IsUnchanged(dir, "a plan"); before || !after {
			t.Errorf("%q: unchanged is %v before it is recorded, and %v after", text, before, after)
		}
	}
}
