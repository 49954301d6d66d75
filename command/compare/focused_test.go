package compare

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func TestGateRepeatsTheFaultOfAFailureThatDoesNotComeBack(t *testing.T) {
	stale := showing("stale read")
	for want, onOld := range map[string]runtest.Run{newInBuild: showing(), inBoth: stale} {
		s := simulationOf(firstOnNew(stale, func(side int, q run.Request) runtest.Run {
			if q.Schedule == nil || len(q.Schedule.Steps) < 10 || q.Config.UpgradeTo != "" {
				return showing()
			}
			return [2]runtest.Run{onOld, stale}[side]
		}))
		s.firstDir = t.TempDir()
		text := runtest.History(nemesis.Schedule{Steps: []nemesis.Step{
			{Fault: "kill", At: time.Second, For: time.Second}}})
		if err := os.WriteFile(filepath.Join(s.firstDir, store.HistoryFile), text, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := textOf(s.gate(t)); !strings.Contains(got, want) {
			t.Errorf("the failure is not %q:\n%s", want, got)
		}
	}
}
