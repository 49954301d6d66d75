//go:build unix

package runreport

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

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
