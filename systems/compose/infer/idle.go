package infer

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// commandEnd separates the commands of a script.
	commandEnd = regexp.MustCompile("[;&|\n(){}`]")
	// commandPrefix matches the words that run the rest of a command.
	commandPrefix = regexp.MustCompile(`^(-.*|\w+=.*|(ba|a|da|z)?sh|exec|env|busybox|tini|` +
		`dumb-init|while|until|do|done)$`)
)

// onlyIdles reports whether a command keeps its container running and does nothing else. A script
// that also runs another program does not count, since it may start a server in the background.
func onlyIdles(args []string) bool {
	script := strings.NewReplacer(`"`, "", "'", "", "${!}", "").Replace(strings.Join(args, " "))
	if slices.Contains([]string{"sh", "bash", "ash", "zsh"}, path.Base(script)) && len(args) == 1 {
		return true
	}
	if strings.HasPrefix(script, "-") { // flags for the entry point of the image
		return false
	}
	waits := false
	for _, command := range commandEnd.Split(script, -1) {
		words := strings.Fields(command)
		i := slices.IndexFunc(words, func(w string) bool {
			return !commandPrefix.MatchString(path.Base(w))
		})
		if i < 0 {
			continue
		}
		switch path.Base(words[i]) {
		case "sleep", "tail", "pause", "read":
			waits = true
		case "cat":
			if i < len(words)-1 {
				return false
			}
			waits = true
		case "true", ":", "[", "echo", "trap", "wait", "set", "cd":
		default:
			return false
		}
	}
	return waits
}
