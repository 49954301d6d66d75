package doctor

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestDoctorNamesUnsupportedFaults(t *testing.T) {
	var out strings.Builder
	printFaults(&out, []docker.Finding{
		docker.OfAbility(wire.Ability{Name: wire.CutLinks}),
		docker.OfAbility(wire.Ability{Name: wire.FreezeProcesses, Missing: "no control groups"}),
		docker.OfAbility(wire.Ability{Name: wire.SkewClocks, Missing: "not on this processor"}),
	})
	var got []string
	for line := range strings.Lines(out.String()) {
		if strings.HasPrefix(line, "no") || strings.Contains(line, "process") {
			got = append(got, strings.Join(strings.Fields(line), " "))
		}
	}
	want := []string{"ok process 8 of 9", "no freeze needs: freeze processes",
		"no clock needs: skew clocks"}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("output:\n%s\n%s", out.String(), diff)
	}
	for _, f := range (nemesis.Catalog{}).Faults() {
		if len(nemesis.Needs(f)) == 0 && f.Name() != "maintenance" { // it depends only on the system
			t.Errorf("%s lists no requirements, so the doctor cannot check its support", f.Name())
		}
	}
}
