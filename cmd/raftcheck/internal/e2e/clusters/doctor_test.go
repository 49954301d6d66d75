package clusters

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestDoctorShowsTheRequestsOfASystem describes raftnode by a file that puts a secret into each
// write.
func TestDoctorShowsTheRequestsOfASystem(t *testing.T) {
	needLocalRuntime(t)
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
	out, _ := exec.CommandContext(t.Context(), raftcheck.path, "doctor", "--system", file,
		"--system-option", "token=opensesame", "--runtime", "local", "--store", dir,
		"--binary", raftnode).CombinedOutput()
	for _, want := range []string{
		`status on n\d\n  request  GET /v1/status\n  response 200 .*\n` +
			`  means    ok, by the rule at .*store.yaml:\d+`,
		`request  POST /v1/put\?token=\[secret\]`,
		`n1, reports the ID n1\n    listens  7000, .*\n    wrote    /data: `,
		`: raftcheck list --system `, `\npromises that were checked\n`,
	} {
		if !regexp.MustCompile(want).Match(out) {
			t.Errorf("the output does not match %q:\n%s", want, out)
		}
	}
	if strings.Contains(string(out), "opensesame") {
		t.Errorf("the secret is shown:\n%s", out)
	}
}

// misleadingCompose has volumes that the nodes do not use, and no ports.
const misleadingCompose = `
x-node: &node {build: {context: ., target: prebuilt}, volumes: [/db], user: "0"}
services:
  a: {<<: *node, command: "--id=n2 --peers=n1=b,n2=a,n3=c --data=/var/a"}
  b: {<<: *node, command: "--id=n1 --peers=n1=b,n2=a,n3=c --data=/var/b"}
  c: {<<: *node, command: "--id=n3 --peers=n1=b,n2=a,n3=c --data=/var/c"}
`

// correctDraft pastes doctor's lines into a draft whose data, port and order of nodes are wrong.
func (c command) correctDraft(t *testing.T) {
	example, dir := copyCompose(t)
	addFile(t, filepath.Join(dir, "compose.yaml"), misleadingCompose)
	_, draft, _ := c.run(t, "init", dir)
	draft = strings.NewReplacer("[b, a, c]", "[a, b, c]", "[/var/b, /var/a, /var/c]", "/db").
		Replace(draft)
	doctor := func(text string) string {
		file := filepath.Join(dir, "store.yaml")
		addFile(t, file, text)
		_, out, _ := c.run(t, "doctor", "--system", file, "--store", t.TempDir())
		return out
	}
	correction := regexp.MustCompile(`replace lines? (\d+)(?: to (\d+))? with:\n((?:.+\n)+)`)
	lines := strings.SplitAfter(draft, "\n")
	for _, m := range correction.FindAllStringSubmatch(doctor(draft), -1) {
		first, _ := strconv.Atoi(m[1])
		last, _ := strconv.Atoi(cmp.Or(m[2], m[1]))
		lines = slices.Replace(lines, first-1, last, m[3])
	}
	text, err := os.ReadFile(example)
	if err != nil {
		t.Fatal(err)
	}
	nodes, _, _ := strings.Cut(strings.Join(lines, ""), "\nget:")
	_, requests, _ := strings.Cut(string(text), "\nget:")
	requests, _, _ = strings.Cut(requests, "\nmembers:")
	out := doctor(nodes + "\noptions: {mode: ''}\nget:" + requests)
	want := regexp.MustCompile(`n1, service b, reports the ID n1\n.*\n +wrote +/var/b: .*syncs: [1-9]`)
	if !want.MatchString(out) || !strings.Contains(out, "the short run was") ||
		correction.MatchString(out) {
		t.Error("the corrected file does not describe the cluster")
	}
}
