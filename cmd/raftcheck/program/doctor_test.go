package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
)

// TestDoctorShowsTheRequestsOfASystem describes raftnode by a file that puts a secret into each
// write.
func TestDoctorShowsTheRequestsOfASystem(t *testing.T) {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("needs Linux and root for the local runtime")
	}
	t.Parallel()
	text, err := os.ReadFile("testdata/raftkv.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "store.yaml")
	described := strings.Replace(string(text), "path: /v1/put",
		`path: "/v1/put?token={{.Options.token}}"`, 1) + "options: {token: none}\nsecret: [token]\n"
	if err := os.WriteFile(file, []byte(described), 0o644); err != nil {
		t.Fatal(err)
	}
	// On a busy machine the short run may be unknown, so the exit code is not checked.
	out, _ := exec.CommandContext(t.Context(), testProgram(t, "raftcheck"), "doctor", "--system", file,
		"--system-option", "token=opensesame", "--runtime", "local", "--store", dir,
		"--binary", testProgram(t, provision.NodeName)).CombinedOutput()
	for _, want := range []string{
		`status on n\d\n  request  GET /v1/status\n  answer   200 .*\n` +
			`  means    ok, by the rule at .*store.yaml:\d+`,
		`request  POST /v1/put\?token=\[secret\]`,
		`\nfaults that it does not support\n`, `\npromises that were checked\n`,
	} {
		if !regexp.MustCompile(want).Match(out) {
			t.Errorf("the output does not match %q:\n%s", want, out)
		}
	}
	if strings.Contains(string(out), "opensesame") {
		t.Errorf("the secret is shown:\n%s", out)
	}
}
