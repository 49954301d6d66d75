package pod

import (
	"maps"
	"strings"

	"github.com/raftcheck/raftcheck/internal/observe/coverage"
)

// sanitizerVariables hold the options of the sanitizers and of Go's race detector.
var sanitizerVariables = []string{"ASAN_OPTIONS", "HWASAN_OPTIONS", "LSAN_OPTIONS", "MSAN_OPTIONS",
	"TSAN_OPTIONS", "UBSAN_OPTIONS", "GORACE"}

// Env returns the variables to set for a node's program: its own, those for coverage, and those
// that send the reports of sanitizers to the log. inherited has the NAME=VALUE pairs that the
// program gets otherwise, such as those of its image.
func Env(own map[string]string, inherited []string) map[string]string {
	env := map[string]string{}
	maps.Copy(env, own)
	maps.Copy(env, coverage.Env())
	for _, name := range sanitizerVariables {
		options, isOwn := own[name]
		for _, pair := range inherited {
			if value, ok := strings.CutPrefix(pair, name+"="); ok && !isOwn {
				options = value
			}
		}
		// The last log_path wins, also over one in an included file or compiled into the program. So
		// the variable is set even if the node has none.
		env[name] = strings.TrimSpace(options + " log_path=stderr")
	}
	return env
}
