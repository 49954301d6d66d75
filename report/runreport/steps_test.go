//go:build unix

package runreport

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

func TestAShellPassesARequestToCurlUnchanged(t *testing.T) {
	const path = "/a?b=$(id)&c=[1]"
	for _, body := range []string{`{"a":"it's $HOME"}`, "@file", "two\nlines `id` \x1b ü ##"} {
		command := commandOf(api.Request{}, "PUT "+path+" "+body,
			&api.HTTP{Port: 80, Type: "text/plain", Headers: []string{"X-Token"}}, variableOf("n-1"))
		out, err := exec.CommandContext(t.Context(), "bash", "-c",
			`curl() { printf '%s|' "$@"; }; N_1=host X_TOKEN='a b'; `+command).Output()
		want := []string{"-gL", "-X", "PUT", "http://host:80" + path, "-H", "Content-Type: text/plain",
			"-H", "X-Token: a b", "--data-raw", body, ""}
		if diff := cmp.Diff(strings.Split(string(out), "|"), want); err != nil || diff != "" {
			t.Errorf("%s: got the error %v, and (-got +want):\n%s", command, err, diff)
		}
	}
}

func TestCurlSendsWhatRaftcheckSent(t *testing.T) {
	for _, c := range []struct {
		details api.HTTP
		want    string
	}{
		{api.HTTP{TLS: true, SkipVerify: true}, "https://h:0/q|-k|-H|Content-Type:"},
		{api.HTTP{TLS: true, Type: "a/b"}, "https://h:0/q|-H|Content-Type: a/b"},
		{api.HTTP{Type: "a/b", Headers: []string{"content-type", "A", "B"},
			Arguments: map[string]string{"A": "$a", "B": ""}},
			"http://h:0/q|-H|content-type: c/d|-H|A: $a"},
	} {
		const body = "--b\r\n\r\na\r\n--b--"
		out, err := exec.CommandContext(t.Context(), "bash", "-c",
			`curl() { printf '%s|' "$@"; }; CONTENT_TYPE=c/d; `+
				commandOf(api.Request{}, "PUT /q "+body, &c.details, "h")).Output()
		if want := "-gL|-X|PUT|" + c.want + "|--data-raw|" + body + "|"; string(out) != want {
			t.Errorf("got %q and the error %v, want %q", out, err, want)
		}
	}
}

func TestStepsMentionInitAndPolling(t *testing.T) {
	s := newStepWriter(2)
	s.addWrite(&history.Op{Key: api.Key, Node: "n1", Value: []byte(`{"sent":"PUT /q","status":200,
		"http":{"port":80,"type":"a/b","polled":"/t"}}`)})
	s.addLeader("n1")
	want := []string{`# First set up the cluster with the 2 steps under "init" in the system file.`,
		"# $N1 is the leader.",
		"# After the next request gets status 202, poll its result until the task has ended, as " +
			`with: curl -gL -X GET "http://$N1:80"/t`,
		`curl -gL -X PUT "http://$N1:80"/q -H 'Content-Type: a/b'`, "# -> 200"}
	if diff := cmp.Diff(s.lines, want); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
}
