package controls

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
)

// rowOnFake runs a control on the fake runtime in virtual time, after change has edited the setup.
func rowOnFake(t *testing.T, name string, change func(*Setup)) (row night.Control) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		setup := Setup{Config: config.Default()}
		setup.Config.Runtime, setup.Config.Store = "fake", t.TempDir()
		change(&setup)
		rows, err := Run(t.Context(), run.Env{Stderr: io.Discard}, setup, []string{name}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		row = rows[0]
	})
	return row
}

func TestTheDefaultsNoticeMisbehavingOperations(t *testing.T) {
	for _, name := range []string{
		plant.LostWrite, plant.StaleRead, plant.RefusedButDone, plant.AppliedTwice,
	} {
		if row := rowOnFake(t, name, func(*Setup) {}); row.Result != night.ControlNoticed {
			t.Errorf("got %+v, want it noticed", row)
		}
	}
}

func TestControlsUnderIsolationLevels(t *testing.T) {
	for workload, level := range map[string]string{
		"mixed": "serializable", "append": "read-committed", "bank": "snapshot-isolation",
	} {
		for name, want := range map[string]night.ControlResult{
			plant.LostWrite: night.ControlNoticed, plant.RefusedButDone: night.ControlNoticed,
			plant.AppliedTwice: night.ControlNoticed, plant.StaleRead: night.ControlAllowed,
		} {
			if workload == "bank" && name == plant.LostWrite {
				want = night.ControlNotPossible // the response to a transfer needs the store
			}
			row := rowOnFake(t, name, func(s *Setup) {
				s.Config.Workload, s.Config.Consistency, s.Config.Reads = workload, level, "eventual"
			})
			if row.Result != want {
				t.Errorf("%s: got %+v, want %s", workload, row, want)
			}
		}
	}
}

func TestARowSaysWhyOperationsWentUnnoticed(t *testing.T) {
	for _, c := range []struct {
		name, control string
		change        func(*Setup)
		result        night.ControlResult
		text          string
	}{
		{"a waiver hides the finding", plant.LostWrite,
			func(s *Setup) { s.Config.Waive = []string{"safety"} },
			night.ControlMissed, "--waive: do not waive safety"},
		{"a low rate leaves too few operations", plant.LostWrite,
			func(s *Setup) { s.Config.Rate, s.Config.Faults = 0.5, []string{"none"} },
			night.ControlMissed, "too few operations"},
		{"nearly all operations read", plant.LostWrite, func(s *Setup) {
			s.Config.Workload, s.Config.Load.Keys = "register", 1
			s.Config.Load.Reads, s.Config.Rate = 0.999999, 50
		}, night.ControlUndecided, "too few reads or writes"},
		{"reads are declared too weak", plant.StaleRead, func(s *Setup) { s.Config.Reads = "eventual" },
			night.ControlAllowed, "no real read in this run was stale"},
		{"reads are as weak as declared", plant.StaleRead,
			func(s *Setup) { s.Config.Reads, s.Config.Fake = "eventual", "local-reads" },
			night.ControlAllowed, "not linearizable either"},
		{"a set cannot show it", plant.AppliedTwice, func(s *Setup) { s.Config.Workload = "set" },
			night.ControlNotPossible, "changes nothing"},
		{"another workload of the night shows it", plant.AppliedTwice,
			func(s *Setup) { s.Config.Workload, s.Workloads = "set", []string{"set", "counter"} },
			night.ControlNoticed, "in run 2, with the workload counter"},
	} {
		t.Run(c.name, func(t *testing.T) {
			row := rowOnFake(t, c.control, c.change)
			if row.Result != c.result || !strings.Contains(row.Text+"\n"+row.Advice, c.text) {
				t.Errorf("got %+v, want %s with %q", row, c.result, c.text)
			}
		})
	}
}

func TestABroadKnownIssueIsNamedAndNotCounted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "known.yaml")
	text := "known:\n  - {name: broad, evidence: ., until: 2027-01-31}\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	issues, err := knownissue.Read(path, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	row := rowOnFake(t, plant.StaleRead, func(s *Setup) { s.Known = issues })
	if row.Result != night.ControlMissed || !strings.Contains(row.Text, `"broad"`) ||
		!strings.HasPrefix(row.Advice, path+":2:") {
		t.Errorf("got %+v, want it missed because of line 2", row)
	}
	if tally := issues.Tally()[0]; tally.Seen+tally.Possible != 0 {
		t.Errorf("got the tally %+v, want none", tally)
	}
}

func TestABugOfTheStoreDoesNotCountForAnOperation(t *testing.T) {
	r := &opsRun{injected: []injectedCall{
		{history.Op{Index: 10}, history.Op{Index: 12}, []string{"k1"}},
	}}
	for _, c := range []struct {
		checker string
		finding check.Finding
		want    bool
	}{
		{"linearizability", check.Finding{Ops: []int64{3, 12}}, true},
		{"linearizability", check.Finding{Key: "k1", Ops: []int64{3, 20}}, true},
		{"linearizability", check.Finding{Key: "k1", Ops: []int64{3, 5}}, false},
		{"linearizability", check.Finding{Key: "k2", Ops: []int64{3, 20}}, false},
		{"recovery", check.Finding{Key: "k1"}, false},
	} {
		if got := r.concerns(check.Result{Checker: c.checker}, c.finding); got != c.want {
			t.Errorf("%s, %+v: got %v, want %v", c.checker, c.finding, got, c.want)
		}
	}
}

func TestASlowStoreGetsFaultsOnlyInLaterRuns(t *testing.T) {
	for _, c := range []struct {
		control  string
		election time.Duration
		earlier  int
		faults   bool
	}{
		{plant.LostWrite, time.Second, 0, true},
		{plant.LostWrite, 20 * time.Second, 1, false},
		{plant.LostWrite, 20 * time.Second, 2, true},
		{plant.RefusedButDone, 20 * time.Second, 0, false},
		{plant.RefusedButDone, 20 * time.Second, 1, true},
	} {
		tr := &attempt{setup: Setup{Config: config.Default(), Faults: []string{"kill"}},
			cfg: config.Default(), earlierAttempts: make([]*attempt, c.earlier)}
		tr.cfg.Control, tr.userSpec.Capabilities.ElectionTimeout = c.control, c.election
		_, err := prepareOperations(t.Context(), tr)
		if err != nil || (tr.cfg.Faults[0] == "kill") != c.faults {
			t.Errorf("%+v: got the faults %v, %v", c, tr.cfg.Faults, err)
		}
	}
}
