package run

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestUpgradeToImpliesTheUpgradeFault(t *testing.T) {
	for _, c := range []struct {
		to     string
		faults []string
		want   int    // kinds of fault in the plan
		says   string // a substring of the error
	}{
		{"", []string{"none"}, 0, ""},
		{"store:next", []string{"none"}, 1, ""},
		{"store:next", []string{"pause"}, 2, ""},
		{"store:next", []string{"pause", "upgrade"}, 2, ""},
		{"store:next", []string{"standard"}, 10, ""},
		{"", []string{"upgrade"}, 0, "needs a build to upgrade to"},
		{"./nowhere", []string{"pause"}, 0, "no such file"},
		{".", []string{"pause"}, 0, "not a directory"},
	} {
		cfg := config.Default()
		cfg.Runtime, cfg.UpgradeTo, cfg.Faults = "docker", c.to, c.faults
		p, err := resolveAndPlan(cfg)
		if c.says != "" {
			if err == nil || !strings.Contains(err.Error(), c.says) {
				t.Errorf("%v, upgraded to %q: got %v, want %q", c.faults, c.to, err, c.says)
			}
			continue
		}
		if err != nil {
			t.Errorf("%v, upgraded to %q: %v", c.faults, c.to, err)
		}
		if len(p.Faults) != c.want || p.Schedule.Uses(nemesis.UpgradeFault) != (c.to != "") {
			t.Errorf("%v, upgraded to %q: %d kinds of fault, want %d; the plan is %+v", c.faults, c.to,
				len(p.Faults), c.want, p.Schedule)
		}
	}
}
