package run

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// resolveWithCommands resolves a run on a running cluster that has commands with the given keys.
func resolveWithCommands(t *testing.T, keys, faults string) (Spec, error) {
	t.Helper()
	text := `name: running
get: {path: "/{{.Key}}", answers: [{status: [200], is: ok}], value: "{{.Body}}"}
put: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}", answers: [{status: [200], is: ok}]}
status: {path: /status, answers: [{status: [200], is: ok}], leader: "{{.Body}}"}
transfer: {method: POST, path: "/lead/{{.To.ID}}", answers: [{status: [200], is: ok}]}
maintenance:
  compact: {method: POST, path: /compact, answers: [{status: [200], is: ok}]}
attach:
  endpoints: ["127.0.0.1:1", "127.0.0.2:1", "127.0.0.3:1"]
`
	for key := range strings.FieldsSeq(keys) {
		text += "  " + key + ": [echo, '{{.Node.Name}}']\n"
	}
	cfg := config.Default()
	cfg.System, cfg.Faults = filepath.Join(t.TempDir(), "system.yaml"), []string{faults}
	if err := os.WriteFile(cfg.System, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return resolveAndPlan(cfg)
}

func TestGroupsShrinkToTheCommands(t *testing.T) {
	for _, c := range []struct{ keys, faults, want string }{
		{"", "default", "none"}, {"", "all", "none"},
		{"kill start", "default", "kill"}, {"stop start", "default", "stop"},
		{"kill start pause resume", "all", "pause kill kill-all"},
		{"", "maintenance", "maintenance"}, {"", "membership-transfer", "membership-transfer"},
	} {
		s, err := resolveWithCommands(t, c.keys, c.faults)
		if got := strings.Join(s.Config.Faults, " "); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestFaultsWithoutCommandsAreRefused(t *testing.T) {
	for faults, want := range map[string]string{
		"pause": "attach.pause and attach.resume", "partition": "attach.cut_link",
		"disk-power": "starts itself", "membership": "starts itself",
	} {
		_, err := resolveWithCommands(t, "kill start", faults)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", faults, err, want)
		}
	}
	s, err := resolveWithCommands(t, "kill start", "kill")
	if err == nil {
		plan := &nemesis.Schedule{Steps: []nemesis.Step{{Fault: "stop"}}}
		_, err = Plan{Config: s.Config, Schedule: plan}.Resolve(s.catalog)
	}
	if err == nil || !strings.HasSuffix(err.Error(), "needs attach.stop") {
		t.Errorf("saved plan: got %v, want the missing key", err)
	}
}
