package infer

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// Name returns the name of a system for the name of a file or an image.
func Name(text string) string {
	if name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(text), "-"), "-"); name != "" {
		return name
	}
	return "mystore"
}

var plainScalar = regexp.MustCompile(`^[a-zA-Z/][\w./-]*$`)

// Quote returns text as a YAML string.
func Quote(text string) string {
	if plainScalar.MatchString(text) && !slices.Contains([]string{"null", "true", "false"}, text) {
		return text
	}
	quoted, _ := json.Marshal(text) // encoding a string never fails
	return string(quoted)
}

// List returns names as a YAML list.
func List(names []string) string {
	var quoted []string
	for _, name := range names {
		quoted = append(quoted, Quote(name))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
