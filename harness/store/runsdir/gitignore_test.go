package runsdir

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// withHiddenResults returns a directory with empty files, after [HideResults].
func withHiddenResults(t *testing.T, names ...string) string {
	t.Helper()
	dir, files := t.TempDir(), fstest.MapFS{}
	for _, name := range names {
		files[name] = &fstest.MapFile{}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	if err := HideResults(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestGitSeesTheSourcesAndNoResults(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	sources := []string{"compare/compare.go", "latest/latest.go", "store.go", "suite/suite.go",
		"testdata/" + aRun + "/history.jsonl"}
	cmd := exec.CommandContext(t.Context(), "sh", "-c",
		"git init -q && git ls-files --others --exclude-per-directory=.gitignore")
	cmd.Dir = withHiddenResults(t, append(sources, aRun+"/nodes/n1.log", "suite/suite.json",
		"doctor/"+aRun+"/config.json", "bisect/a/0123abcd/runs.json", "suite/"+ListFile,
		"suite/open/failures.json")...)
	out, err := cmd.Output()
	if got := strings.Fields(string(out)); err != nil || !slices.Equal(got, sources) {
		t.Errorf("got %q and %v, want %q", got, err, sources)
	}
}

func TestOnlyOurGitignoreIsAResult(t *testing.T) {
	if !IsResults(withHiddenResults(t, aRun+"/raftcheck.log", aRun+"/config.json")) {
		t.Error("a directory of runs counts as sources")
	}
	path := filepath.Join(withHiddenResults(t, ".gitignore"), ".gitignore")
	if text, err := os.ReadFile(path); err != nil || len(text) > 0 || IsResults(path) {
		t.Errorf("the user's file has changed, or counts as a result: %q, %v", text, err)
	}
}

func TestTheGitignoreOfAnEarlierReleaseIsCompleted(t *testing.T) {
	dir := tempDir(t, fstest.MapFS{".gitignore": {Data: []byte(gitignoreHeader + "\n/mine")}})
	for range 2 {
		if err := HideResults(dir); err != nil {
			t.Fatal(err)
		}
	}
	text, _ := os.ReadFile(filepath.Join(dir, ".gitignore"))
	if got := string(text); !strings.Contains(got, "\n/mine\n") || strings.Count(got, ListFile) != 1 {
		t.Errorf("got:\n%s", got)
	}
}
