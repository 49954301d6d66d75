//go:build unix

package program

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// markedSystem has commands that only create and remove files. The command resume fails while the
// file "broken" exists.
const markedSystem = `name: marked
election_timeout: 100ms
options: {zone: [a, b]}
attach:
  endpoints: [%q]
  pause: [touch, marker, paused]
  resume: [sh, -c, "test ! -e broken && rm paused"]
get: {path: "/kv/{{.Key}}", answers: [{status: [200], is: ok}, {status: [404], is: absent}]}
put: {method: PUT, path: "/kv/{{.Key}}?value={{.Value}}", answers: [{status: [200], is: ok}]}
status: {path: /status, answers: [{status: [200], is: ok}], role: "{{.Body}}"}
`

const (
	markedSettings = "time_limit: 1s\nquiet_time: 100ms\nrate: 50\nop_timeout: 1s\n"
	markedRun      = markedSettings + "system: s.yaml\nworkload: register\n"
	markedSteps    = "steps: [{fault: pause, at: 200ms, for: 200ms, target: leader}]\n"
	markedSuite    = markedSettings + "systems: [s.yaml]\nworkloads: [register]\nseeds: [1, 2]\n" +
		"faults: [{name: pause, plan: plan.yaml}]\nsearch: true\ncontrols: true\n"
)

// serveMarked starts a store of one node, and changes to a new directory with files that test the
// store. It returns the count of the store's requests, which wait while "paused" exists.
func serveMarked(t *testing.T) *atomic.Int64 {
	t.Helper()
	var requests atomic.Int64
	var values sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if wait.Until(r.Context(), wait.Interval, func() bool {
			_, err := os.Stat("paused")
			return err != nil
		}) != nil {
			return
		}
		if r.Method == http.MethodPut {
			values.Store(r.URL.Path, r.FormValue("value"))
		} else if value, ok := values.Load(r.URL.Path); ok {
			fmt.Fprint(w, value)
		} else {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	values.Store("/status", "leader")
	t.Cleanup(server.Close)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	addFile(t, "s.yaml", fmt.Sprintf(markedSystem, server.Listener.Addr()))
	addFile(t, "plan.yaml", markedSteps)
	addFile(t, "settings.yaml", markedRun+"plan: plan.yaml\n")
	addFile(t, "bug.yaml", markedRun+markedSteps)
	addFile(t, "night.yaml", markedSuite)
	return &requests
}

func addFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// transcript has stdout and stderr in the order in which they were written.
type transcript struct {
	mu   sync.Mutex
	text string
}

func (w *transcript) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text += string(p)
	return len(p), nil
}

func executeLine(ctx context.Context, line string) (code int, output string) {
	var out transcript
	code = With{}.execute(ctx, strings.Fields(line), strings.NewReader(""), &out, &out)
	return code, out.text
}

func TestDoctorInjectsNoFaultIntoARunningCluster(t *testing.T) {
	requests := serveMarked(t)
	replaceInSystem(t, "  pause:", "  kill: [touch, marker]\n  start: [touch, marker]\n  pause:")
	_, out := executeLine(t.Context(), "doctor --system s.yaml")
	if requests.Load() == 0 || os.Remove("marker") == nil || strings.Contains(out, "controls") {
		t.Errorf("doctor must send requests, and neither inject faults nor advise controls:\n%s", out)
	}
}

func TestAClusterThatIsUnhealthyBeforeTheTestIsNoFinding(t *testing.T) {
	serveMarked(t)
	replaceInSystem(t, `role: "{{.Body}}"`, "role: follower")
	code, out := executeLine(t.Context(), "test --config settings.yaml --boot-limit 1s")
	if code != exit.Failure || !strings.Contains(out, "not ready for a test") {
		t.Errorf("exit code %d, want %d and a cluster that is not ready:\n%s", code, exit.Failure, out)
	}
	if os.Remove("marker") == nil {
		t.Error("the cluster got a fault")
	}
}

func TestCachedPlansRunOnlyOnTheClusterOfTheSuite(t *testing.T) {
	otherRequests := serveMarked(t)
	other, _ := os.Getwd()
	serveMarked(t)
	addFile(t, "once.yaml", strings.Replace(markedSuite, "[1, 2]", "[1]", 1))
	executeLine(t.Context(), "suite once.yaml --budget 1ms")
	openFiles, _ := filepath.Glob("store/suite/open/*.json")
	if len(openFiles) != 1 {
		t.Fatalf("got the open-failure files %q, want one", openFiles)
	}
	text := markedSettings + markedSteps + "nodes: 1\nsystem: " + other + "/s.yaml\n"
	const plan = `{"system": "s.yaml", "failure": %q, "file": "%[1]s.yaml", "text": %q}`
	openFailures := fmt.Appendf(nil, `{"schema": 1, "suite": "once.yaml", "open": [%s, %s]}`,
		fmt.Sprintf(plan, "elsewhere", text),
		fmt.Sprintf(plan, "option", text+"system_options: {zone: c}\n"))
	if err := os.WriteFile(openFiles[0], openFailures, 0o644); err != nil {
		t.Fatal(err)
	}
	executeLine(t.Context(), "suite once.yaml --budget 1ms")
	_, out := executeLine(t.Context(), "suite once.yaml --resume")
	if !strings.Contains(out, "running the saved plan of elsewhere") ||
		!strings.Contains(out, "it needs the option zone=c") {
		t.Errorf("want one plan to run, and the other plan to be blocked:\n%s", out)
	}
	if otherRequests.Load() > 0 || os.Remove(other+"/marker") == nil {
		t.Error("the night touched the cluster that only its cache names")
	}
}

func TestAFailedHealComesFirst(t *testing.T) {
	for _, c := range []struct {
		line, verdict, report string
		code                  int
	}{
		{"test --config settings.yaml --quiet", "HARNESS FAILURE", "latest/report.md", exit.Failure},
		{"test --config settings.yaml --time-limit 1m --plan long.yaml", "HARNESS FAILURE",
			"latest/report.txt", exit.Interrupted},
		{"replay bug.yaml bug2.yaml --system s.yaml", "FAILED", "latest/report.txt", exit.Failure},
		{"suite night.yaml", "FAILED", "suite/summary.md", exit.Failure},
	} {
		t.Run(c.line, func(t *testing.T) {
			serveMarked(t)
			addFile(t, "broken", "")
			addFile(t, "bug2.yaml", markedSteps)
			addFile(t, "long.yaml", strings.Replace(markedSteps, "for: 200ms", "for: 50s", 1))
			ctx, interrupt := context.WithCancel(t.Context())
			var user sync.WaitGroup
			if c.code == exit.Interrupted {
				user.Go(func() {
					defer interrupt()
					_ = wait.Until(ctx, wait.Interval, func() bool { return os.Remove("marker") == nil })
				})
			}
			code, out := executeLine(ctx, c.line)
			interrupt()
			user.Wait()
			const command = "\n    sh -c 'test ! -e broken && rm paused'\n"
			if code != c.code || strings.Count(out, command) != 1 ||
				strings.Index(out, c.verdict) < strings.Index(out, command) {
				t.Errorf("exit code %d, want %d and the command once, before the verdict:\n%s",
					code, c.code, out)
			}
			saved, err := os.ReadFile(filepath.Join("store", c.report))
			if head, _, _ := strings.Cut(string(saved), "\n\n"); !strings.Contains(head, command) {
				t.Errorf("%s begins with %q, want the command (%v)", c.report, head, err)
			}
			code, out = executeLine(t.Context(), "test --config settings.yaml --json")
			if code != exit.Failure || !strings.HasPrefix(out, "NOT HEALED") {
				t.Errorf("the next run has the exit code %d:\n%s", code, out)
			}
		})
	}
}

func TestAPasswordLeavesTheCommandsAndThePrefixWhole(t *testing.T) {
	serveMarked(t)
	replaceInSystem(t, "options: {", "secret: [a, b]\noptions: {a: 'env:A', b: 'env:B', ")
	replaceInSystem(t, "test ! -e broken", "echo password $A; test ! -e broken")
	t.Setenv("A", "paused")
	t.Setenv("B", "keys")
	addFile(t, "broken", "")
	_, out := executeLine(t.Context(), "test --config settings.yaml")
	for _, want := range []string{"uses only the keys that", "&& rm paused'\n", "password [secret]"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q in:\n%s", want, out)
		}
	}
}

func TestFurtherSignalsDoNotInterruptAHeal(t *testing.T) {
	serveMarked(t)
	// The signals last longer than duplicateSignalWindow.
	replaceInSystem(t, "test ! -e broken",
		"for s in INT QUIT INT TERM HUP; do kill -$s $PPID; sleep 0.7; done")
	cmd := exec.CommandContext(t.Context(), "raftcheck", "test", "--config", "settings.yaml")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exit.Interrupted || os.Remove("paused") == nil {
		t.Errorf("got %v, want an orderly end without a fault:\n%s", err, out)
	}
}

func TestAFaultThatMayStillArriveDoesNotPreventTheRemovalOfData(t *testing.T) {
	serveMarked(t)
	replaceInSystem(t, "[touch, marker, paused]", `[sh, -c, "touch paused; exit 255"]`)
	_, out := executeLine(t.Context(), "test --config settings.yaml")
	if !strings.Contains(out, "NOT HEALED") || !strings.Contains(out, `the operation "delete"`) {
		t.Errorf("want NOT HEALED, and an attempt to remove the keys:\n%s", out)
	}
}

func replaceInSystem(t *testing.T, old, new string) {
	t.Helper()
	copyReplacing(t, "s.yaml", "s.yaml", old, new)
}

func copyReplacing(t *testing.T, from, to, old, new string) {
	t.Helper()
	text, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	addFile(t, to, strings.Replace(string(text), old, new, 1))
}
