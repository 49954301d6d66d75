package run

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/store"
)

// TestUndecidedIsNotCalledValid reads an element that nobody added, and then adds an element that
// nobody reads. With the first as the initial value, the history is undecided.
func TestUndecidedIsNotCalledValid(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.edn")
	if err := os.WriteFile(path, []byte(`{:process 0, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :read, :value #{1}}
{:process 0, :type :invoke, :f :add, :value 2}
{:process 0, :type :ok, :f :add, :value 2}
`), 0o644); err != nil {
		t.Fatal(err)
	}
	saved, err := store.Open("", path)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	j, err := Check(t.Context(), saved, CheckOptions{Timeout: time.Hour, Model: "set-full"})
	if err != nil {
		t.Fatal(err)
	}
	if v := j.Verdict; v.Validity != check.Unknown ||
		!strings.Contains(v.Reason, "the history is undecided") {
		t.Errorf("got %v: %s", v.Validity, v.Reason)
	}
}
