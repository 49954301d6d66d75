package raftevent

import (
	"maps"
	"regexp"
	"slices"
	"sync"
)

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

// InstallPatterns returns the patterns of the event [Installing]: a system's own pattern, or if
// that is empty, those of all known libraries.
func InstallPatterns(own string) []*regexp.Regexp {
	if pattern, err := regexp.Compile(own); err == nil && own != "" {
		return []*regexp.Regexp{pattern}
	}
	return OfAllLibraries(Installing)
}

// Installs follows the logs of a run, and notes which nodes have received a snapshot. It may be
// used concurrently.
type Installs struct {
	patterns []*regexp.Regexp

	mu    sync.Mutex // guards nodes
	nodes map[string]bool
}

// NewInstalls returns an Installs for the argument of [InstallPatterns].
func NewInstalls(own string) *Installs {
	return &Installs{patterns: InstallPatterns(own), nodes: map[string]bool{}}
}

// Feed processes a line of a node's log.
func (in *Installs) Feed(node string, line []byte) {
	if slices.ContainsFunc(in.patterns, func(p *regexp.Regexp) bool { return p.Match(line) }) {
		in.mu.Lock()
		defer in.mu.Unlock()
		in.nodes[node] = true
	}
}

// Nodes returns the nodes that have received a snapshot so far, sorted.
func (in *Installs) Nodes() []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Sorted(maps.Keys(in.nodes))
}
