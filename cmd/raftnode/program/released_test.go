package program

import (
	"archive/zip"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"
)

// TestADataDirectoryOfTheReleasedVersionOpens starts a node on what the released raftnode, commit
// 5cfc7cf, left when it was killed: a snapshot, a log after it, and a session with saved replies.
func TestADataDirectoryOfTheReleasedVersionOpens(t *testing.T) {
	archive, err := zip.OpenReader("testdata/released.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	dir := t.TempDir()
	host, ports := reservePorts(t, 2)
	if err := os.CopyFS(dir, archive); err != nil {
		t.Fatal(err)
	}
	node := child(t, "--id", "n1", "--listen", host, "--data", dir,
		"--peers", fmt.Sprintf("n1=%s:%d:%d", host, ports[0], ports[1]))
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = node.Process.Kill(), node.Wait() }()
	ask := func(op, body string) (int, string) {
		resp, err := http.Post(fmt.Sprintf("http://%s:%d/v1/%s", host, ports[1], op),
			"application/json", strings.NewReader(body))
		if err != nil {
			return 0, err.Error()
		}
		defer resp.Body.Close()
		answer, err := io.ReadAll(resp.Body)
		if err != nil {
			return 0, err.Error()
		}
		return resp.StatusCode, strings.TrimSpace(string(answer))
	}
	deadline := time.Now().Add(patience)
	for code, got := ask("get", `{"key":"n"}`); code != http.StatusOK; code, got = ask("get", `{"key":"n"}`) {
		if time.Now().After(deadline) {
			t.Fatalf("the node does not serve: %s", got)
		}
		time.Sleep(10 * time.Millisecond)
	}
	for _, c := range []struct{ why, op, body, want string }{
		{"what was written before and after the snapshot", "list", `{}`, `{"items":[` +
			`{"key":"k0","value":"v20","version":23},{"key":"k1","value":"ü","version":31},` +
			`{"key":"k2","value":"v22","version":25},{"key":"k3","value":"v23","version":26},` +
			`{"key":"list","value":"a,b,","version":29},{"key":"n","value":"5","version":3}],` +
			`"more":false}`},
		{"a retry of what the snapshot holds", "increment",
			`{"key":"n","delta":5,"session":2,"seq":1}`, `{"version":3,"value":"5"}`},
		{"a retry of what the log holds", "append",
			`{"key":"list","value":"b,","session":2,"seq":2}`, `{"version":29,"value":"a,b,"}`},
	} {
		if _, got := ask(c.op, c.body); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.why, got, c.want)
		}
	}
}
