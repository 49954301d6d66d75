package action

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// IsShell reports whether a program, given by its name or path, is a POSIX shell.
func IsShell(program string) bool {
	return slices.Contains([]string{"sh", "ash", "bash", "dash", "ksh", "zsh"}, path.Base(program))
}

// CheckShell returns an error if a shell in [Action.CommandLine] would drop arguments of a.
func (a Action) CheckShell(entrypoint, args []string) error {
	switch {
	case a.Kind == Exec && a.Args[0] != "self":
		return nil
	case a.Kind == Exec:
		return checkPassedOn(entrypoint, a.Args[1:], "exec")
	case a.Kind == "": // the first start of a node
		return checkPassedOn(slices.Concat(entrypoint, args), a.ExtraArgs, "node.first_args")
	case len(a.Args) > 0:
		args = a.Args
	}
	return cmp.Or(checkPassedOn(entrypoint, a.Args, "args"),
		checkPassedOn(slices.Concat(entrypoint, args), a.ExtraArgs, "extra_args"))
}

// checkPassedOn returns an error if command runs "sh -c SCRIPT", and arguments appended to it would
// never reach the store. more holds those arguments, and key is their key in the system file.
func checkPassedOn(command, more []string, key string) error {
	i := scriptIndex(command)
	if i < 0 || len(more) == 0 {
		return nil
	}
	// The first word after the script becomes $0, and only the following words are in "$@".
	isFirstLost := i == len(command)-1 && !scriptName.MatchString(command[i])
	if isFirstLost || !parameter.MatchString(command[i]) {
		return fmt.Errorf(`%s would go to the shell and not to the store; write the node's `+
			`command as [sh, -c, 'exec STORE ... "$@"', sh], or use no shell`, key)
	}
	return nil
}

var (
	scriptName = regexp.MustCompile(`\$\{?0`)       // a use of $0 in a script
	parameter  = regexp.MustCompile(`\$\{?[@*0-9]`) // a use of any positional parameter
)

// scriptIndex returns the position of the script if command runs a shell with the option -c,
// possibly through a program such as env or tini. Otherwise it returns -1.
func scriptIndex(command []string) int {
	shell := slices.IndexFunc(command, IsShell)
	if shell < 0 {
		return -1
	}
	hasScript := false
	for i := shell + 1; i < len(command); i++ {
		switch word := command[i]; {
		case strings.HasPrefix(word, "--"): // a long option is never -c
		case strings.HasPrefix(word, "-") || strings.HasPrefix(word, "+"):
			hasScript = hasScript || strings.Contains(word, "c")
			if strings.ContainsAny(word, "oO") {
				i++ // the name of an option, as in -o pipefail
			}
		case hasScript:
			return i
		default: // a script in a file
			return -1
		}
	}
	return -1
}

// ShellRefusal is the error of [OpSignal] if the node's first process is a shell without a handler
// for the signal.
func ShellRefusal(shell, signal string) error {
	return wire.Errorf(wire.Refused, "the node's first process is a shell (%s), which would not pass "+
		"the signal %s on to the store; start the store with exec, or trap the signal", shell, signal)
}
