//go:build unix

package program

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestARunningClusterGetsMaintenanceOnlyIfTheUserAsks(t *testing.T) {
	serveMarked(t)
	var compactions atomic.Int64
	admin := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		compactions.Add(1)
	}))
	defer admin.Close()
	port := admin.Listener.Addr().(*net.TCPAddr).Port
	replaceInSystem(t, "status: {path", fmt.Sprintf("maintenance: {compact: {method: PUT, port: %d, "+
		"path: /, answers: [{status: [200], is: ok}]}}\nstatus: {path", port))
	steps := strings.Replace(markedSteps, "pause", "maintenance", 1)
	suite := markedSettings + "systems: [s.yaml]\nworkloads: [register]\nseeds: [1]\n" +
		"regressions: [steps.yaml]\n"
	addFile(t, "compact.yaml", steps)
	addFile(t, "steps.yaml", markedRun+"runs: 1\n"+steps)
	addFile(t, "by-plan.yaml", markedRun+"plan: compact.yaml\n")
	addFile(t, "by-name.yaml", "system: s.yaml\nworkload: register\nfaults: maintenance\n")
	addFile(t, "without.yaml", suite+"faults: [none]\n")
	addFile(t, "with.yaml", suite+"faults: [{name: compact, plan: compact.yaml}]\n")
	check := func(line string, allowed bool) {
		t.Helper()
		code, out := executeLine(t.Context(), line)
		isRefused := code == exit.Usage && strings.Contains(out, "the plan runs maintenance tasks")
		isAborted := strings.Contains(out, "would affect all data")
		if sent := compactions.Swap(0) > 0; isRefused == allowed || isAborted || sent && !allowed {
			t.Errorf("%s: exit code %d, sent = %v; want allowed = %v\n%s", line, code, sent, allowed, out)
		}
	}
	check("test --config by-plan.yaml", true)
	history, err := os.ReadFile("store/latest/history.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	addFile(t, "history.jsonl", string(history))
	for _, file := range []string{"steps.yaml", "by-plan.yaml", "by-name.yaml", "history.jsonl"} {
		check("replay --system s.yaml -n 1 "+file, false)
	}
	check("suite without.yaml", false)
	check("replay --system s.yaml -n 1 latest", true)
	check("replay --system s.yaml --trust steps.yaml", true)
	check("suite with.yaml", true)
}
