package infer

import (
	"regexp"
	"strings"
)

// plainPath matches an absolute path below the root that has no variable, space or separator of a
// list.
var plainPath = regexp.MustCompile(`^/[\w./-]+$`)

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// Name returns the name of a system for the name of a file or an image.
func Name(text string) string {
	if name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(text), "-"), "-"); name != "" {
		return name
	}
	return "mystore"
}
