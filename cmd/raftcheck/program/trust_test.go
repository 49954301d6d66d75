package program

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
)

func TestOnlyARunThatWasMadeHereIsTrusted(t *testing.T) {
	runs, bundle := t.TempDir(), openReleased(t, "invalid.zip")
	made, err := store.Create(runs, "made")
	if err != nil {
		t.Fatal(err)
	}
	defer made.Close()
	unpacked, copied := filepath.Join(runs, "unpacked"), t.TempDir()
	if err := errors.Join(os.CopyFS(made.Dir(), bundle.FS()), os.CopyFS(unpacked, bundle.FS()),
		os.CopyFS(copied, made.FS())); err != nil {
		t.Fatal(err)
	}
	for ref, want := range map[string]bool{
		made.Dir(): true, copied: true, unpacked: false, released("invalid.zip"): false,
	} {
		saved, err := store.Open(runs, ref)
		if err != nil {
			t.Fatal(err)
		}
		defer saved.Close()
		p, err := campaign.OpenPlan(t.Context(), run.Env{}, saved, campaign.Options{Store: runs})
		if err != nil {
			t.Fatal(err)
		}
		if p.Trusted != want {
			t.Errorf("%s: got %t, want %t", ref, p.Trusted, want)
		}
	}
}
