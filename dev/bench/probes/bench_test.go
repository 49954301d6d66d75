package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const checkout = "../../.."

func TestProbesOnlyAddLinesAndNameMutants(t *testing.T) {
	for line := range strings.Lines(probesPatch) {
		if line[0] == '-' && !strings.HasPrefix(line, "--- ") {
			t.Errorf("the patch removes %q", line)
		}
	}
	tuning, heldOut := probes()
	if len(tuning) != 36 || len(heldOut) != 18 {
		t.Errorf("got %d and %d held-out probes, want 36 and 18", len(tuning), len(heldOut))
	}
	names := strings.Join(slices.Concat(tuning, heldOut), ",")
	if _, err := mutantPatches(checkout, names); err != nil {
		t.Error(err)
	}
}

func TestNodesBuild(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil || testing.Short() {
		t.Skip("building nodes needs git, and takes a while")
	}
	for selection, want := range map[string]int{"": 0, "W": 20} {
		path := filepath.Join(t.TempDir(), "raftnode")
		if err := buildNode(checkout, selection, path); err != nil {
			t.Fatal(err)
		}
		binary, err := os.ReadFile(path)
		if got := captures(bugLine, string(binary)); err != nil || len(got) != want {
			t.Errorf("%q: got the bugs %v, %v; want %d", selection, got, err, want)
		}
	}
}

func TestSelectionOfMutants(t *testing.T) {
	for selection, want := range map[string]int{"W,-W02": 19, "W01,W0": 9, "W99": 0, "-W": 0} {
		got, err := mutantPatches(checkout, selection)
		if len(got) != want || (err != nil) != (want == 0) {
			t.Errorf("%s: got %d patches, %v; want %d", selection, len(got), err, want)
		}
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestTablesCountEachRunOnce(t *testing.T) {
	tuning, heldOut := probes()
	dir, line := t.TempDir(), "PROBE-"+tuning[0]+"\n"
	for name, text := range map[string]string{
		"reports/suite.json": `{"runs": [{"seed": 7}, {"search": true, "seed": 8, "outcome": "valid"},
			{"search": true, "seed": 7, "problems": [{"outcome": "invalid", "class": "stale read"}]}]}`,
		"links/1/config.json":         `{"seed": 7}`,
		"links/1/nodes/n1.log":        line + line + "BUG-TRIGGERED Z01\n",
		"links/1/nodes/n2.log":        line + "PROBE-" + heldOut[0],
		"links/2-replay/config.json":  `{"seed": 7}`,
		"links/2-replay/nodes/n1.log": "PROBE-" + tuning[1],
	} {
		writeFile(t, filepath.Join(dir, name), text)
	}
	runs, err := readRuns(dir)
	if err != nil {
		t.Fatal(err)
	}
	a, b := &measurement{Runs: runs[:1]}, &measurement{Runs: runs}
	a.Cost.Busy, b.Cost.Busy = 60, 30
	for _, show := range []bool{false, true} {
		var out strings.Builder
		writeTables(&out, []*measurement{a, b}, show)
		got := regexp.MustCompile(` +`).ReplaceAllString(out.String(), " ")
		for _, want := range []string{"all 1 2 2.00", "node logs not seen 1 1",
			tuning[0] + " 0 (0.00) 1 (2.00) -\ngeometric mean 0.500 3.000 6.00",
			"1 invalid: stale read [Z01: 1]"} {
			if !strings.Contains(got, want) {
				t.Errorf("got\n%s\nwant %q", got, want)
			}
		}
		if strings.Contains(got, heldOut[0]) != show {
			t.Errorf("got\n%s\nwant held-out probes: %v", got, show)
		}
	}
}
