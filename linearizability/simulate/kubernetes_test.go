package simulate_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/importer/edn"
	"github.com/raftcheck/raftcheck/linearizability/simulate"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// TestPodsAreLinearizable checks the histories of a correct store, of one with a stale list, and of
// one with a watch that lacks an event. A part of the requests got no response.
func TestPodsAreLinearizable(t *testing.T) {
	etcd, err := models.ModelNamed("etcd")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		stale, missed bool
		want          check.Validity
	}{{false, false, check.Valid}, {true, false, check.Invalid}, {false, true, check.Invalid}} {
		dir := t.TempDir()
		k := simulate.Kubernetes{Ops: 12_000, Clients: 8, Nodes: 3, Stale: tc.stale, Missed: tc.missed}
		if err := k.Write(dir); err != nil {
			t.Fatal(err)
		}
		r, err := importer.ReadFile(filepath.Join(dir, "client-1", "operations.json"),
			importer.Options{})
		if err != nil {
			t.Fatal(err)
		}
		v := check.Judge(t.Context(), &check.Input{History: r.History}, etcd.Checkers())
		if v.Validity != tc.want {
			t.Errorf("%+v: %v (%s)", tc, v.Validity, v.Reason)
		}
		var file bytes.Buffer
		if err := edn.Write(&file, r.History); err != nil {
			t.Fatal(err)
		}
		if r, err = importer.Read(&file, importer.Options{}); err != nil {
			t.Fatal(err)
		}
		v = check.Judge(t.Context(), &check.Input{History: r.History}, etcd.Checkers())
		if v.Validity != tc.want {
			t.Errorf("%+v, once it is EDN: %v (%s)", tc, v.Validity, v.Reason)
		}
	}
}
