package raftevent

import "regexp"

// Installing is the event that a node has received a snapshot.
const Installing = "installing"

// OfAllLibraries returns the pattern of each known library that reports an event.
func OfAllLibraries(event string) (patterns []*regexp.Regexp) {
	for _, texts := range libraries() {
		if text := texts[event]; text != "" {
			patterns = append(patterns, regexp.MustCompile(text))
		}
	}
	return patterns
}
