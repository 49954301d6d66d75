package program

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// TestEveryOutputIsFiltered writes a secret as a new source of text would: past the run's filter.
func TestEveryOutputIsFiltered(t *testing.T) {
	const token = "hT4kW9zQ2xLm"
	cfg := config.Config{System: "store.yaml", SystemOptions: map[string]string{"token": token},
		SystemSpec: `{name: store, port: 9000, options: {token: ""}, secret: [token],
  get: {path: /, answers: [{is: ok}]}, put: {method: PUT, path: /, answers: [{is: ok}]}}`}
	if _, _, err := (catalog.Catalog{}).ChooseSystem(&cfg); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	saved, err := store.Create(dir, "run")
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	write := func(w io.Writer) error {
		_, first := io.WriteString(w, "is "+token[:6])
		_, second := io.WriteString(w, token[6:])
		return errors.Join(first, second)
	}
	result, job := filepath.Join(dir, "result.txt"), filepath.Join(dir, "job.md")
	t.Setenv("GITHUB_ACTIONS", "true")
	t.Setenv("GITHUB_STEP_SUMMARY", job)
	if err := errors.Join(saved.Write("new.txt", write), output.Write(result, write),
		resultfiles.AppendJobSummary(write)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{saved.Path("new.txt"), result, job} {
		if got, err := os.ReadFile(path); string(got) != "is [secret]" {
			t.Errorf("%s has %q (%v)", path, got, err)
		}
	}
	var printed strings.Builder
	With{}.execute(t.Context(), []string{token}, nil, &printed, &printed)
	if !strings.Contains(printed.String(), `unknown command "[secret]"`) {
		t.Errorf("the terminal shows %s", &printed)
	}
}
