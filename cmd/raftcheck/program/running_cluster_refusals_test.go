//go:build unix

package program

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// refusedCommands must not touch the running cluster of s.yaml. Their files come from
// [serveMarked], [addSavedRuns] and [addRefusedFiles].
var refusedCommands = []struct{ name, command, wantMessage string }{
	// Only the user chooses the cluster and its commands; a saved file never does.
	{"a saved run names the cluster",
		"replay latest", "pass --system FILE"},
	{"a trusted bundle names the cluster",
		"replay run.zip --trust", "pass --system FILE"},
	{"a regression file names the cluster",
		"replay bug.yaml", "pass --system FILE"},
	{"a history names the cluster",
		"replay history.jsonl --trust --runtime attach", "pass --system FILE"},
	{"saved settings name the cluster",
		"test --config saved/config.json", "pass --system FILE"},
	{"a regression file has an unlisted option",
		"replay option.yaml --system s.yaml --trust", "does not list the saved option zone"},
	{"a night's regression file has an unlisted option",
		"suite option-night.yaml", "does not list the saved option zone"},

	// The cluster has one node.
	{"a flag asks for more nodes",
		"test --system s.yaml --nodes 3", "asks for 3 nodes"},
	{"a regression file asks for more nodes",
		"replay five.yaml --system s.yaml", "asks for 5 nodes"},
	{"a saved run asks for more nodes",
		"replay saved-five --system s.yaml", "asks for 5 nodes"},
	{"a night asks for more nodes",
		"suite five-night.yaml", "asks for 5 nodes"},

	// These need fresh nodes.
	{"parallel replays",
		"replay saved --system s.yaml --jobs 2", "--jobs 2 needs nodes"},
	{"parallel runs of a night",
		"suite night.yaml --jobs 2", "--jobs 2 needs nodes"},
	{"a search",
		"explore --system s.yaml", "this command needs nodes"},
	{"a search after a replay",
		"replay saved --system s.yaml --search-budget 1s", "--search-budget needs nodes"},
	{"a night that only searches",
		"suite search.yaml", "a search needs nodes"},
	{"the controls of a system",
		"controls --system s.yaml", "this command needs nodes"},
	{"the controls of a night",
		"controls night.yaml", "this command needs nodes"},
	{"a saved control",
		"replay saved-control --system s.yaml", "a control needs nodes"},
	{"a comparison",
		"compare settings.yaml settings.yaml", "this command needs nodes"},
	{"a bisection",
		"bisect saved --system s.yaml --good v1 --build true", "this command needs nodes"},
	{"a bisection in a night",
		"suite night.yaml --budget 1m --bisect-from HEAD --bisect-build true --bisect-binary x",
		"--bisect-from needs nodes"},
	{"another runtime",
		"test --system s.yaml --runtime local", "--runtime local needs nodes"},
	{"the fake runtime",
		"test --system s.yaml --runtime fake", "--runtime fake needs nodes"},
	{"an image",
		"replay saved --system s.yaml --image x", "--image x needs nodes"},
	{"a binary",
		"test --system s.yaml --binary x", "--binary x needs nodes"},
	{"a Dockerfile",
		"test --system s.yaml --dockerfile x", "--dockerfile x needs nodes"},
	{"an upgrade",
		"test --system s.yaml --upgrade-to x", "--upgrade-to x needs nodes"},
	{"a saved upgrade",
		"replay saved-upgrade --system s.yaml", "an upgrade needs nodes"},
	{"crash states",
		"test --system s.yaml --crash-states all", "--crash-states all needs nodes"},

	// The system file lacks something.
	{"a fault has no command",
		"test --system s.yaml --faults pause,clock", "attach.shift_clock"},
	{"a command has no program",
		"doctor --system missing.yaml", "command pause"},
	{"the system describes no running cluster",
		"test --runtime attach", "the key attach"},
}

func TestRefusedCommandsLeaveARunningClusterAlone(t *testing.T) {
	requests := serveMarked(t)
	addSavedRuns(t)
	addRefusedFiles(t)
	for _, c := range refusedCommands {
		t.Run(c.name, func(t *testing.T) {
			if strings.Contains(c.command, "--bisect-from") {
				addEmptyRepository(t)
			}
			requests.Store(0)
			code, out := executeLine(t.Context(), c.command)
			if code != exit.Usage || !strings.Contains(out, c.wantMessage) {
				t.Errorf("%s: exit code %d, want %d and %q:\n%s",
					c.command, code, exit.Usage, c.wantMessage, out)
			}
			if gotFault := os.Remove("marker") == nil; gotFault || requests.Load() > 0 {
				t.Errorf("%s touched the cluster", c.command)
			}
		})
	}
}

// addSavedRuns makes a run with a fault, and saves it as a bundle, as a single history, and as
// directories with various settings.
func addSavedRuns(t *testing.T) {
	t.Helper()
	_, out := executeLine(t.Context(), "test --config settings.yaml --system-option zone=b -v")
	_, replayArgs, _ := strings.Cut(out, "raftcheck replay ")
	replayArgs, _, _ = strings.Cut(replayArgs, "\n")
	dir, namesSystem := strings.CutSuffix(replayArgs, " --system s.yaml")
	if os.Remove("marker") != nil || !namesSystem {
		t.Fatalf("want a fault, and a command to replay it:\n%s", out)
	}
	executeLine(t.Context(), "bundle latest --out run.zip")
	if err := os.Link(dir+"/history.jsonl", "history.jsonl"); err != nil {
		t.Fatal(err)
	}
	for name, settings := range map[string]string{
		"saved":         `"nodes": 1`,
		"saved-five":    `"nodes": 5`,
		"saved-control": `"nodes": 1, "control": "lost-write"`,
		"saved-upgrade": `"nodes": 1, "upgrade_to": "x"`,
	} {
		if err := os.CopyFS(name, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		copyReplacing(t, dir+"/config.json", name+"/config.json", `"nodes": 1`, settings)
	}
}

func addRefusedFiles(t *testing.T) {
	t.Helper()
	copyReplacing(t, "s.yaml", "missing.yaml", "touch", "./gone")
	addFile(t, "search.yaml", "systems: [s.yaml]\nsearch: true\n")
	addFile(t, "five.yaml", markedRun+markedSteps+"nodes: 5\n")
	addFile(t, "five-night.yaml", markedSuite+"nodes: 5\n")
	addFile(t, "option.yaml", markedRun+markedSteps+"system_options: {zone: c}\n")
	addFile(t, "option-night.yaml", "systems: [s.yaml]\nregressions: [option.yaml]\n")
}

// addEmptyRepository makes the current directory a git repository with one commit.
func addEmptyRepository(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	const script = "git init && git -c user.name=a -c user.email=a@b commit --allow-empty -m a"
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
