package action

import (
	"os/exec"
	"strings"
	"testing"
)

// The shell of this machine decides whether the arguments arrive.
func TestArgumentsAreRefusedExactlyIfAShellDropsThem(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	added := []string{"first", "second"}
	actions := map[string]Action{
		"extra_args": {Kind: Start, ExtraArgs: added},
		"args":       {Kind: Start, Args: added},
		"exec":       {Kind: Exec, Args: append([]string{"self"}, added...)},
	}
	for _, entrypoint := range [][]string{
		{"echo"},
		{"echo", "-c", "store.conf"},
		{"sh", "-c", "echo store"},
		{"sh", "-c", "echo store", "sh"},
		{"sh", "-c", `echo "$@"`},
		{"sh", "-c", `echo "$@"`, "sh"},
		{"sh", "-c", `echo "$0" "${@}"`},
		{"sh", "-ec", "echo $HOME"},
		{"sh", "-o", "errexit", "-c", "--", "echo store"},
		{"env", "A=1", "/bin/sh", "-e", "-c", "echo store"},
		{"env", "A=1", "/bin/sh", "-e", "-c", "echo $*", "--"},
	} {
		out, err := exec.Command(entrypoint[0], append(entrypoint[1:], added...)...).Output()
		if err != nil {
			t.Fatalf("%q: %v", entrypoint, err)
		}
		arrive := strings.Contains(string(out), "first second")
		for key, a := range actions {
			err := a.CheckShell(entrypoint, nil)
			if arrive != (err == nil) || err != nil && !strings.HasPrefix(err.Error(), key) {
				t.Errorf("%s after %q: got %v, and the command prints %q", key, entrypoint, err, out)
			}
		}
	}
}

func TestTheScriptMayBeAmongTheArguments(t *testing.T) {
	shell, script, flag := []string{"sh", "-c"}, []string{"exec store"}, []string{"--repair"}
	for _, c := range []struct {
		name    string
		action  Action
		refused bool
	}{
		{"a usual start", Action{Kind: Start}, false},
		{"another script", Action{Kind: Start, Args: []string{"exec store --repair"}}, false},
		{"another program", Action{Kind: Exec, Args: []string{"repair", "/data"}}, false},
		{"a flag after the usual script", Action{Kind: Start, ExtraArgs: flag}, true},
		{"a flag after another script", Action{Kind: Start, Args: script, ExtraArgs: flag}, true},
	} {
		if err := c.action.CheckShell(shell, script); (err != nil) != c.refused {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
}
