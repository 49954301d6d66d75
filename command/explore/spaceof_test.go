package explore

import (
	"maps"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/systems/etcd"
)

func TestSearchesChooseNoWorkloadThatMustFail(t *testing.T) {
	system, err := etcd.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	times := map[string]int{}
	for _, name := range catalog.Names(workloadsOf(catalog.Catalog{}, run.Spec{System: system})) {
		times[name]++
	}
	if times["bank"] != 1 || times["watch"] != 1 || times["register-stale"] > 0 {
		t.Errorf("got %v", times)
	}
}

// Of five nodes of dqlite only three vote, so the loss of two may stop it.
func TestNoClusterIsLargerThanTheSystemAllows(t *testing.T) {
	cfg := config.Default()
	cfg.System = "../../examples/dqlite.yaml"
	_, err := run.Resolve(catalog.Catalog{}, cfg)
	if err == nil || !strings.Contains(err.Error(), "at most 3") {
		t.Errorf("five nodes: got %v", err)
	}
	space, err := SpaceOf(catalog.Catalog{}, cfg, func(string) bool { return false })
	if err != nil || space.Base.Nodes != 3 {
		t.Errorf("a search has %d nodes, and the error %v", space.Base.Nodes, err)
	}
}

func TestRandomOptionsKeepTheUsersOptionsAndTheStoresPromises(t *testing.T) {
	cfg := Defaults(config.Default())
	cfg.System, cfg.SystemOptions = "store.yaml", map[string]string{"user": "me"}
	cfg.Faults = []string{"clock-rate", "kill"}
	cfg.SystemSpec = "name: s\nprogram: {command: [x]}\noptions: {user: '', reads: quorum}\n" +
		"variants: [{options: {reads: lease}}]\n" +
		`without: ['{{if eq .Options.reads "lease"}}clock-rate{{end}}']`
	space, err := SpaceOf(catalog.Catalog{}, cfg, fixing("faults", "system-option", "workload"))
	if err != nil {
		t.Fatal(err)
	}
	skewed := map[string]bool{} // by the value of the option reads
	for _, r := range generateRuns(t, space, 30) {
		reads := r.SystemOptions["reads"]
		skewed[reads] = skewed[reads] || r.any(is("clock-rate"))
		if r.SystemOptions["user"] != "me" {
			t.Errorf("a run has the options %v", r.SystemOptions)
		}
	}
	if want := map[string]bool{"": true, "lease": false}; !maps.Equal(skewed, want) {
		t.Errorf("clocks are skewed with %v, want %v", skewed, want)
	}
}
