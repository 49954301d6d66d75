package clusters

import (
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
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
		"--system-option", "token=opensesame", "--runtime", "local", "--runs-dir", dir,
		"--binary", raftnode).CombinedOutput()
	out = append(out, pageOf(t, dir)...)
	for _, want := range []string{
		`status on n\d\n  request  GET /v1/status\n  response 200 .*\n` +
			`  means    ok, by the rule at .*store.yaml:\d+`,
		`request  POST /v1/put\?token=\[secret\]`,
		`n1, reports the ID n1\n +listens  7000, .*\n +wrote    /data: `,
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

// pageOf returns the text of doctor's page in a runs directory.
func pageOf(t *testing.T, runsDir string) string {
	return html.UnescapeString(readFile(t, runsDir, "doctor", "doctor.html"))
}

// raftnodeAPI describes a part of raftnode's API. It does not say that "key" is needed, and gives
// the request that moves the leadership a harmless name.
const raftnodeAPI = `openapi: 3.0.0
paths:
  /v1/put: {post: {operationId: put, requestBody: {content: {application/json: {schema: {
    required: [value], properties: {value: {type: string}, key: {type: string}}}}}}}}
  /v1/get: {post: {operationId: look, requestBody: {content: {application/json: {schema: {
    properties: {key: {type: string}}}}}}}}
  /v1/list: {post: {operationId: list, requestBody: {content: {application/json: {schema: {}}}}}}
  /v1/admin/transfer: {post: {operationId: rotate, requestBody: {content: {application/json: {
    schema: {required: [wait], properties: {wait: {const: true}}}}}}}}
`

func TestDoctorCorrectsADraftOnOneScreen(t *testing.T) {
	testenv.SkipUnlessLong(t)
	needLocalRuntime(t)
	t.Parallel()
	dir := t.TempDir()
	file, description := filepath.Join(dir, "store.yaml"), filepath.Join(dir, "api.yaml")
	nodes, requests, _ := strings.Cut(readFile(t, "testdata/raftkv.yaml"), "\nget:")
	addFile(t, file, nodes+"\nserves: leader"+requests[strings.Index(requests, "\nerrors:"):])
	addFile(t, description, raftnodeAPI)
	raftcheck.run(t, "init", description, "--system", file)
	// On a busy machine the short run may be unknown, so the exit code is not checked.
	_, out, _ := raftcheck.run(t, "doctor", "--system", file, "--write", "--runtime", "local",
		"--runs-dir", dir, "--binary", raftnode)
	want := regexp.MustCompile(`(?s)\n    put: [^\n]*key: \$name[^?]*\n    # rotate: [^\n]*the leader changes\n` +
		`  reads:\n    look: `)
	if text := readFile(t, file); !want.MatchString(text) {
		t.Errorf("the file does not match %q:\n%s", want, text)
	}
	if strings.Count(out, "\n") > 44 || !strings.Contains(pageOf(t, dir), "<td>rotate<td>write") {
		t.Errorf("the output is too long, or the page has no table:\n%s", out)
	}
}

// TestDoctorFindsOutWhichNodeLeads has a status that counts the nodes from 0, and a store that
// keeps its data in its working directory.
func TestDoctorFindsOutWhichNodeLeads(t *testing.T) {
	testenv.SkipUnlessLong(t)
	needLocalRuntime(t)
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "store.yaml")
	addFile(t, file, strings.NewReplacer(`role: "{{.JSON.role}}"`, "",
		"- --data=/data", "- --data=state\n  workdir: /data",
		".JSON.leader", "and .JSON.leader (sub (find `[0-9]+` .JSON.leader) 1)",
	).Replace(readFile(t, "testdata/raftkv.yaml")))
	for _, want := range []string{
		`(?s)kill could not be aimed.*counted from 0.*that were saved`,
		`(?s)n\d was killed: .* led after .* came back.*n\d was isolated`,
	} {
		_, out, progress := raftcheck.run(t, "doctor", "--system", file, "--write", "--runtime", "local",
			"--runs-dir", dir, "--binary", raftnode)
		if !regexp.MustCompile(want).MatchString(progress + out) {
			t.Fatalf("the output does not match %q", want)
		}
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

// correctDraft lets doctor correct a draft whose data, port and order of nodes are wrong.
func (c command) correctDraft(t *testing.T) {
	example, dir := copyCompose(t)
	addFile(t, filepath.Join(dir, "compose.yaml"), misleadingCompose)
	_, draft, _ := c.run(t, "init", dir)
	draft = strings.NewReplacer("[b, a, c]", "[a, b, c]", "[/var/b, /var/a, /var/c]", "/db").
		Replace(draft)
	file := filepath.Join(dir, "store.yaml")
	doctor := func(text string) string {
		addFile(t, file, text)
		runs := t.TempDir()
		_, out, _ := c.run(t, "doctor", "--system", file, "--runs-dir", runs, "--write")
		return out + pageOf(t, runs)
	}
	doctor(draft)
	text, err := os.ReadFile(example)
	if err != nil {
		t.Fatal(err)
	}
	nodes, _, _ := strings.Cut(readFile(t, file), "\nget:")
	_, requests, _ := strings.Cut(string(text), "\nget:")
	requests, _, _ = strings.Cut(requests, "\nmembers:")
	out := doctor(nodes + "\noptions: {mode: ''}\nget:" + requests)
	screen, _, _ := strings.Cut(out, "<html")
	want := regexp.MustCompile(`n1, service b, reports the ID n1\n.*\n +wrote +/var/b: .*syncs: [1-9]`)
	if !want.MatchString(out) || !strings.Contains(out, "the short run was") ||
		regexp.MustCompile(`\n  (port|node.data|compose.nodes): `).MatchString(screen) {
		t.Error("the corrected file does not describe the cluster")
	}
}
