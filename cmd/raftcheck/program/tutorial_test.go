package program

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

const tutorialPage, tutorialDir = "../../../docs/TUTORIAL.md", "../../../examples/tutorial/"

func readTutorialFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestFlagsOfTheGuideExist(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`(?m)^(?: {4}|\$ )raftcheck ([^>#\n]+)`)
	for _, page := range []string{"TUTORIAL", "SYSTEM_FILES", "CI", "REGRESSIONS", "RELEASE_GATE"} {
		lines := command.FindAllStringSubmatch(readTutorialFile(t, "../../../docs/"+page+".md"), -1)
		if len(lines) == 0 {
			t.Errorf("%s has no commands", page)
		}
		for _, line := range lines {
			words := strings.Fields(line[1] + " --help")
			out, err := exec.CommandContext(t.Context(), "raftcheck", words...).CombinedOutput()
			if err != nil || !strings.Contains(string(out), "raftcheck "+words[0]) {
				t.Errorf("%s: %s: %v\n%s", page, line[0], err, out)
			}
		}
	}
}

func TestTheTutorialQuotesItsSystemFile(t *testing.T) {
	t.Parallel()
	file := tutorialDir + "etcd.yaml"
	block := regexp.MustCompile("(?s)```yaml\n(.*?)```")
	requests := block.FindStringSubmatch(readTutorialFile(t, tutorialPage))
	if requests == nil || !strings.Contains(readTutorialFile(t, file), requests[1]) {
		t.Errorf("%s lacks the requests of the tutorial: %q", file, requests)
	}
	out, err := exec.CommandContext(t.Context(), "raftcheck", "list", "--system", file).Output()
	if err != nil || !strings.Contains(string(out), "disk-torn") {
		t.Errorf("the file does not allow the tutorial's fault: %v\n%s", err, out)
	}
}
