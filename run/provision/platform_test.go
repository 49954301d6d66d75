package provision

import (
	"os"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestOtherSystemsGetTheComposeCommand(t *testing.T) {
	for goos, name := range map[string]string{
		"darwin": "macOS", "windows": "Windows", "freebsd": "freebsd",
	} {
		for _, runtime := range []string{"docker", "local"} {
			_, err := Request{Runtime: runtime}.open(t.Context(), goos)
			if err == nil || !strings.HasSuffix(err.Error(), name) ||
				!strings.HasSuffix(exit.HintOf(err), composeCommand) {
				t.Errorf("%s on %s: got %v with the hint %q, want %s and %q", runtime, goos, err,
					exit.HintOf(err), name, composeCommand)
			}
		}
	}
	if err := CheckOS("linux"); err != nil {
		t.Errorf("linux: got %v, want no error", err)
	}
}

func TestComposeCommandIsDocumented(t *testing.T) {
	for _, file := range []string{"docker-compose.yml", "docs/reference/RUNTIMES.md"} {
		text, err := os.ReadFile("../../" + file)
		if err != nil || !strings.Contains(string(text), composeCommand) {
			t.Errorf("%s does not contain %q: %v", file, composeCommand, err)
		}
	}
}
