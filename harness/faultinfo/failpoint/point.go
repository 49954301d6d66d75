// Package failpoint names the points at which a node uses its disk, and describes how faults arm a
// failpoint there. A point is a call and a path with its numbers masked, such as "sync wal/*.log".
// It stands for a place in the store's code, and has the same name on every node and in every run.
package failpoint

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// The calls that can be failpoints. Reads cannot: the kernel reads ahead, and hides the errors of
// such reads from the process.
const (
	Open     = "open"
	Create   = "create" // a file, a directory or a link
	Write    = "write"
	Allocate = "allocate"
	Truncate = "truncate"
	Sync     = "sync"
	Rename   = "rename" // with the old path
	Remove   = "remove"
)

var (
	uuid         = regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)
	word         = regexp.MustCompile(`[[:alnum:]]+`)
	hex          = regexp.MustCompile(`^([[:xdigit:]]*\d[[:xdigit:]]*|[[:xdigit:]]{8,})$`)
	ordinaryWord = regexp.MustCompile(`^([A-Z]+|[a-z]|([A-Z]?[a-z]{2,})+)$`)
	// starRun matches consecutive masked numbers, such as "*-*". It includes parts like "-af", since a
	// short hexadecimal number may have no digit, and is then not masked yet.
	starRun = regexp.MustCompile(`\*([-_.]*\*|-[a-f]+\b)+`)
	// unsafeChars matches what would need quotes in --faults, or would disturb a terminal.
	unsafeChars = regexp.MustCompile(`[^[:alnum:]*/._-]+`)
)

// Pattern returns a path below the data directory with a star in place of each number, UUID or
// word that looks random. The pattern of the data directory itself is ".".
func Pattern(file string) string {
	file = unsafeChars.ReplaceAllString(uuid.ReplaceAllString(path.Clean(file), "*"), "_")
	file = word.ReplaceAllStringFunc(file, func(w string) string {
		switch stem := strings.TrimRight(w, "0123456789"); {
		case hex.MatchString(w) || !ordinaryWord.MatchString(stem):
			return "*"
		case stem != w:
			return stem + "*"
		}
		return w
	})
	return starRun.ReplaceAllString(file, "*")
}

// Parse returns the point for a call and a path or pattern, separated by a space.
func Parse(text string) (string, error) {
	calls := []string{Open, Create, Write, Allocate, Truncate, Sync, Rename, Remove}
	call, file, _ := strings.Cut(text, " ")
	if file = strings.TrimSpace(file); !slices.Contains(calls, call) || file == "" || file[0] == '/' {
		return "", fmt.Errorf(`%q: want a call and a path relative to the data directory, as in `+
			`"sync wal/*.log"; the calls are %s`, text, strings.Join(calls, ", "))
	}
	return call + " " + Pattern(file), nil
}
