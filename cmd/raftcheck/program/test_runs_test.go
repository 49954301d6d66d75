package program

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/run/settings"
)

const (
	// keysAndAPI describes a store with both keys and its own requests.
	keysAndAPI = "testdata/mixed-with-api/keys-and-api.yaml"
	// mixedWithAPI is a run of that store by a release whose workload "mixed" sent these requests too.
	mixedWithAPI = "testdata/mixed-with-api/history.jsonl"
)

// scriptedCommand is a command whose runs are made up.
type scriptedCommand struct {
	// outcomes says by workload how a run ends: invalid, unknown, interrupted, failed, or else valid.
	outcomes map[string]string

	mu             sync.Mutex
	made           []run.Request
	stdout, stderr strings.Builder
	store          string
}

func (c *scriptedCommand) simulate(ctx context.Context, q run.Request) run.Result {
	c.mu.Lock()
	c.made = append(c.made, q)
	c.mu.Unlock()
	name := q.Workload.Name()
	outcome := c.outcomes[name]
	res := map[string]runtest.Run{"invalid": {Findings: []string{"stale read"}},
		"unknown": {Undecided: "no time"}}[outcome].Simulate(ctx, q)
	switch {
	case outcome == "failed":
		return run.Result{Failure: os.ErrClosed}
	case c.outcomes == nil:
		return res
	}
	dir, err := store.Create(c.store, name)
	if err != nil {
		return run.Result{Failure: err}
	}
	res.Dir, res.Report.Run.Workload, res.Interrupted = dir.Dir(), name, outcome == "interrupted"
	res.Failure = cmp.Or(os.WriteFile(dir.HistoryPath(), nil, 0o644), dir.MarkLatest(), dir.Close())
	return res
}

func (c *scriptedCommand) execute(t *testing.T, args ...string) (code int) {
	t.Helper()
	c.store = t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		code = With{simulate: c.simulate}.execute(t.Context(), append(args, "--runs-dir", c.store), nil,
			&c.stdout, &c.stderr)
	})
	return code
}

func (c *scriptedCommand) workloads() (names []string) {
	for _, q := range c.made {
		names = append(names, q.Workload.Name())
	}
	return names
}

func writeTemp(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file.yaml")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTheWorseOfTwoRunsCounts(t *testing.T) {
	known := writeTemp(t, "known: [{name: bug, failure: stale read, until: 2000-01-31}]\n")
	for _, c := range []struct {
		mixed, wholeAPI, flag string
		code                  int
		latest, lastLine      string
	}{
		{"", "", "", exit.Valid, api.Workload, "VALID overall: mixed valid, whole-api valid"},
		{"invalid", "", "", exit.Invalid, "mixed", "INVALID overall: mixed INVALID, whole-api valid"},
		{"unknown", "", "", exit.Unknown, "mixed", "UNKNOWN overall: mixed UNKNOWN, whole-api valid"},
		{"unknown", "invalid", "", exit.Invalid, api.Workload,
			"INVALID overall: mixed UNKNOWN, whole-api INVALID"},
		{"invalid", "unknown", "--known=" + known, exit.Unknown, api.Workload,
			"UNKNOWN overall: mixed known, whole-api UNKNOWN"},
		{"invalid", "failed", "", exit.Invalid, "mixed",
			"INVALID overall: mixed INVALID, whole-api FAILED"},
		{"", "failed", "", exit.Failure, "", "FAILED overall: mixed valid, whole-api FAILED"},
		{"", "interrupted", "", exit.Interrupted, api.Workload,
			"INTERRUPTED overall: mixed valid, whole-api INTERRUPTED"},
		{"interrupted", "", "", exit.Interrupted, "mixed", ""},
		{"invalid", "", "--fail-fast", exit.Invalid, "mixed", ""},
	} {
		outcomes := map[string]string{"mixed": c.mixed, api.Workload: c.wholeAPI}
		args := []string{"test", "--system", keysAndAPI, cmp.Or(c.flag, "--quiet")}
		text, doc := &scriptedCommand{outcomes: outcomes}, &scriptedCommand{outcomes: outcomes}
		code := text.execute(t, args...)
		latest := runsdir.LatestRun(filepath.Join(text.store, store.Latest))
		if code != c.code || latest != c.latest || (len(text.made) == 1) != (c.lastLine == "") ||
			!strings.HasSuffix(text.stdout.String(), c.lastLine+"\n") {
			t.Errorf("%+v: got the code %d, latest %q and\n%s%s", c, code, latest, &text.stdout,
				&text.stderr)
		}
		code = doc.execute(t, append(args, "--json")...)
		var printed struct{ Run struct{ Workload string } }
		err := json.Unmarshal([]byte(cmp.Or(doc.stdout.String(), "{}")), &printed)
		if code != c.code || err != nil || printed.Run.Workload != c.latest {
			t.Errorf("%+v, --json: got the code %d, %v and %+v", c, code, err, printed)
		}
	}
}

func TestAValidTestNamesTheWorkloadsThatItLeftOut(t *testing.T) {
	for flag, want := range map[string]string{
		"--workload=mixed":    "not tested: bank, lease, lock, watch;",
		"--faults=kill":       "not tested: bank, lease, lock, watch;",
		"--load=parts=all":    "not tested: bank, lock;",
		"--workload=register": "",
		"--system=raftkv":     "not tested: bank, lock, queue;",
	} {
		command := &scriptedCommand{}
		command.execute(t, "test", "--system=etcd", flag)
		if got := command.stderr.String(); !strings.Contains(got, want) ||
			want == "" && strings.Contains(got, "not tested") {
			t.Errorf("%s: got %q, want %q", flag, got, want)
		}
	}
}

func TestWhichRunsTestMakes(t *testing.T) {
	declaring := func(workloads string) string {
		return "--system=" + writeTemp(t, "name: store\nimage: store\nnode: {data: /data}\n"+
			"program: {image: client, command: [client], workloads: ["+workloads+"]}\n")
	}
	for _, c := range []struct {
		flag, want string
		hasPlan    bool // the last run
	}{
		{"--quiet", "mixed whole-api", true},
		{"--config=" + writeTemp(t, "workload: mixed\n"), "mixed whole-api", true},
		{"--faults=kill", "mixed whole-api", false},
		{"--workload=mixed", "mixed", false},
		{"--faults=external", "mixed", true},
		{"--system=../../../examples/jobboard.yaml", "whole-api", true},
		{"--system=../../../examples/raftnode.yaml", "mixed", false},
		{declaring("register, set, queue, log"), "mixed log queue", false},
		{declaring("set, queue"), "queue set", false},
	} {
		command := &scriptedCommand{}
		code := command.execute(t, "test", "--system", keysAndAPI, c.flag)
		if got := strings.Join(command.workloads(), " "); code != exit.Valid || got != c.want ||
			(command.made[len(command.made)-1].Schedule != nil) != c.hasPlan {
			t.Errorf("%+v: got the code %d, the runs %q and\n%s", c, code, got, &command.stderr)
		}
	}
}

func TestOnlyASearchAndItsRepeatsLeaveOutWrites(t *testing.T) {
	system, err := filepath.Abs("../../../examples/jobboard.yaml")
	if err != nil {
		t.Fatal(err)
	}
	searched := config.Default()
	searched.System, searched.Workload = system, api.Workload
	saved, _ := json.Marshal(searched) // without the key, as the previous release saved every run
	for _, c := range []struct {
		args []string
		want bool
	}{
		{[]string{"test", "--system", system}, true},
		{[]string{"test", "--system", system, "--faults=none", "--seed=1"}, true},
		{[]string{"suite", writeTemp(t, "systems: ["+system+"]\n")}, true},
		{[]string{"test", "--config", writeTemp(t, string(saved))}, false},
		{strings.Fields(strings.ReplaceAll(settings.Command(searched), "'", ""))[1:], false},
	} {
		command := &scriptedCommand{}
		command.execute(t, c.args...)
		if len(command.made) != 1 ||
			(command.made[0].Config.Load.Writes == config.AllWrites) != c.want {
			t.Errorf("%q: want one run, with all writes: %t\n%s", c.args, c.want, &command.stderr)
		}
	}
}

func TestAMatrixWithMixedSendsTheOwnRequests(t *testing.T) {
	system, err := filepath.Abs(keysAndAPI)
	if err != nil {
		t.Fatal(err)
	}
	for list, want := range map[string]string{
		"": "mixed whole-api", "workloads: [mixed]": "mixed whole-api",
		"workloads: [mixed, whole-api]": "mixed whole-api", "workloads: [register]": "register",
	} {
		c := &scriptedCommand{}
		c.execute(t, "suite", writeTemp(t, "systems: ["+system+"]\n"+list))
		if got := strings.Join(slices.Sorted(slices.Values(c.workloads())), " "); got != want {
			t.Errorf("%q: got the runs %q, want %q\n%s", list, got, want, &c.stderr)
		}
	}
}

func TestAStoredRunOfMixedKeepsTheCheckersOfTheOwnRequests(t *testing.T) {
	var out strings.Builder
	code := With{}.execute(t.Context(), []string{"check", "--json", mixedWithAPI}, nil, &out, &out)
	var verdict struct {
		Results []struct{ Checker, Verdict string }
	}
	if err := json.Unmarshal([]byte(out.String()), &verdict); err != nil || code != exit.Invalid {
		t.Fatalf("got the code %d, %v and\n%s", code, err, &out)
	}
	got := map[string]string{}
	for _, r := range verdict.Results {
		got[r.Checker] = r.Verdict
	}
	if got["linearizability"] != "valid" || got[api.SameResponses] != "invalid" {
		t.Errorf("got %v", got)
	}
}

func TestAStoredPlanOfMixedGetsTheWorkloadThatShowsItsFailure(t *testing.T) {
	file := func(failure string) string {
		return writeTemp(t, "workload: mixed\nfaults: none\nfailure: '"+failure+"'\n")
	}
	for path, want := range map[string]string{
		mixedWithAPI: api.Workload, file("responses differ: status"): api.Workload,
		file("stale read"): "mixed",
	} {
		c := &scriptedCommand{}
		c.execute(t, "replay", path, "--system", keysAndAPI, "--image", "store", "--runtime", "docker")
		if got := slices.Compact(c.workloads()); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got the runs %v, want %s\n%s", path, got, want, &c.stderr)
		}
	}
}
