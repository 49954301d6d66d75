package main

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/fstest"
)

// mockRun is a run with one artifact. Its files contain the ID of the run.
type mockRun struct {
	id               int64
	branch, artifact string
	isFork, expired  bool
	hasNoState       bool
}

// currentRun is the ID of the run that asks, which is on the branch "topic".
const currentRun = 9

// mockGitHub serves the runs, which are sorted from the newest to the oldest.
func mockGitHub(t *testing.T, runs []mockRun) workflow {
	t.Helper()
	runs = append([]mockRun{{id: currentRun, branch: "topic"}}, runs...)
	mux := http.NewServeMux()
	serve := func(pattern string, v any) {
		mux.HandleFunc("GET /actions"+pattern, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer token" {
				w.WriteHeader(http.StatusForbidden)
			}
			_ = json.NewEncoder(w).Encode(v) // the client notices an error
		})
	}
	serve("/runs/9", map[string]any{"id": currentRun, "workflow_id": 3, "head_branch": "topic"})
	byBranch := map[string][]any{}
	for _, r := range runs {
		head := map[bool]int{false: 1, true: 2}[r.isFork]
		byBranch[r.branch] = append(byBranch[r.branch], map[string]any{"id": r.id,
			"repository": map[string]int{"id": 1}, "head_repository": map[string]int{"id": head}})
		serve(fmt.Sprintf("/runs/%d/artifacts", r.id), map[string]any{"artifacts": []any{
			map[string]any{"id": r.id, "name": r.artifact, "expired": r.expired}}})
		mux.HandleFunc(fmt.Sprintf("GET /actions/artifacts/%d/zip", r.id), r.serveZip)
	}
	mux.HandleFunc("GET /actions/workflows/3/runs", func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]any{"workflow_runs": byBranch[r.FormValue("branch")]})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return workflow{server.URL, "token", strconv.Itoa(currentRun), "main"}
}

func (r mockRun) serveZip(w http.ResponseWriter, _ *http.Request) {
	file := &fstest.MapFile{Data: fmt.Append(nil, r.id)}
	files := fstest.MapFS{"suite/index.html": file}
	if !r.hasNoState {
		files["suite/suite.json"], files["suite/open/a.json"] = file, file
	}
	archive := zip.NewWriter(w)
	_, _ = archive.AddFS(files), archive.Close() // the client notices an error
}

func TestRestoreTakesTheLastStateOfThisNight(t *testing.T) {
	last := mockRun{id: 5, branch: "main", artifact: "night-2"}
	for _, c := range []struct {
		why    string
		runs   []mockRun
		hasRun bool
		from   string // the ID of the run whose state is restored
	}{
		{"the first run", nil, false, ""},
		{"only a tag has run", []mockRun{{id: 8, branch: "v1", artifact: "night-1"}}, false, ""},
		{"the newest counts", []mockRun{last, {id: 4, branch: "main", artifact: "night-1"}}, true, "5"},
		{"its own branch comes first", []mockRun{last, {id: 4, branch: "topic", artifact: "night-1"}},
			true, "4"},
		{"it has expired", []mockRun{{id: 5, branch: "main", artifact: "night-1", expired: true}},
			true, ""},
		{"others are skipped", []mockRun{{id: 8, branch: "main", artifact: "night-1", isFork: true},
			{id: 7, branch: "main", artifact: "night.shard-1-of-2-1"},
			{id: 6, branch: "main", artifact: "night-1", hasNoState: true}, last}, true, "5"},
	} {
		out := t.TempDir()
		hasRun, err := mockGitHub(t, c.runs).restore(t.Context(), "night", "suite", out)
		if hasRun != c.hasRun || err != nil {
			t.Errorf("%s: got %v and the error %v, want %v", c.why, hasRun, err, c.hasRun)
		}
		for name, want := range map[string]string{
			"suite.json": c.from, "open/a.json": c.from, "index.html": "",
		} {
			if got, _ := os.ReadFile(filepath.Join(out, name)); string(got) != want { // absent is ""
				t.Errorf("%s: %s has %q, want %q", c.why, name, got, want)
			}
		}
	}
}

func TestARefusalIsNotAFirstNight(t *testing.T) {
	w := mockGitHub(t, nil)
	w.token = "without permission"
	if _, err := w.restore(t.Context(), "night", "suite", t.TempDir()); err == nil {
		t.Error("got no error")
	}
}
