package run

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/pasts"
)

var update = flag.Bool("update", false, "rewrite the transcripts with what happens now")

// Users have stored files like these, so a difference changes what their tests do.
func TestStoredPlansKeepTheirOrderOfActions(t *testing.T) {
	paths, _ := filepath.Glob("testdata/transcripts/*.[jy]*")
	if len(paths) == 0 {
		t.Fatal("found no plans")
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			isUrgent := func(_ *listStore, c listCall) bool { return c.Args["urgent"] != nil }
			s := wrongIf("add", isUrgent, nil, errRefused)
			got := transcript(historyOf(t, runList(t, s, storedSpec(t, s, path))))
			golden := strings.TrimSuffix(path, filepath.Ext(path)) + ".txt"
			if *update {
				if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if diff := cmp.Diff(got, string(want)); err != nil || diff != "" {
				t.Errorf("got the error %v, and (-got +want):\n%s", err, diff)
			}
		})
	}
}

// storedSpec returns the run of a file. Its name says whether it is a story, or a plan for s.
func storedSpec(t *testing.T, s *listStore, path string) Spec {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Base(path)
	if strings.HasPrefix(name, "story-") {
		return storySpec(t, s, string(text))
	}
	spec := fakeSpec(t, func(cfg *config.Config) { cfg.Nodes, cfg.Workload = 5, "register" })
	if strings.HasPrefix(name, "api-") {
		spec = listSpec(t, s, api.Workload, 1)
		pasts.SetClients(&spec.Config)
	}
	var plan nemesis.Schedule
	if filepath.Ext(name) == ".json" { // as a replay reads it
		err = json.Unmarshal(text, &plan)
	} else {
		plan, err = nemesis.Catalog{}.ReadPlanFile(path, time.Minute, spec.Config.Nodes, spec.System)
	}
	if err == nil {
		err = spec.usePlan(plan)
	}
	if err != nil {
		t.Fatal(err)
	}
	spec.Config.Paced, spec.Config.TimeLimit = false, time.Second
	for _, step := range plan.Steps {
		spec.Config.TimeLimit = max(spec.Config.TimeLimit, step.At+step.For+time.Second)
	}
	return spec
}

// transcript returns a line for the beginning of each action of a plan, and of each phase.
func transcript(h *history.History) string {
	var text strings.Builder
	for op := range h.Ops.All() {
		var line string
		switch request, _ := api.ResultOf(&op); {
		case op.Type == history.Invoke && op.Process == history.Nemesis:
			var v nemesis.Value
			_ = json.Unmarshal(op.Value, &v) // the final heal has no value
			line = fmt.Sprintln(v.Action, v.Step, op.F, v.Target, v.Scenario)
		case op.Type == history.Invoke && op.F == api.Send:
			line = "send " + request.String()
		case op.F == api.CheckpointObservation:
			line = "compare"
		case op.F == "phase", op.F == api.ScriptObservation:
			line = op.F + " " + string(op.Value)
		default:
			continue
		}
		fmt.Fprintln(&text, strings.Join(strings.Fields(line), " "))
	}
	return text.String()
}
