package pod

import (
	"maps"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
)

// sanitizerVariables hold the options of the sanitizers and of Go's race detector.
var sanitizerVariables = []string{"ASAN_OPTIONS", "HWASAN_OPTIONS", "LSAN_OPTIONS", "MSAN_OPTIONS",
	"TSAN_OPTIONS", "UBSAN_OPTIONS", "GORACE"}

// leakOption matches the options that say whether a sanitizer looks for leaks.
var leakOption = regexp.MustCompile(`(detect_leaks|leak_check_at_exit)=`)

// Env returns the variables to set for a node's program: its own, those for coverage, and those
// for sanitizers. inherited has the NAME=VALUE pairs that the program gets otherwise, such as those
// of its image.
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
	// A leak is no finding, but the check at exit replaces the program's exit code, so that a clean
	// exit looks like a crash. exitcode=0 would also hide real crashes. LSAN_OPTIONS overrides the
	// other two variables, so it must not contradict them.
	if !leakOption.MatchString(env["ASAN_OPTIONS"] + env["HWASAN_OPTIONS"] + env["LSAN_OPTIONS"]) {
		env["LSAN_OPTIONS"] = "leak_check_at_exit=0 " + env["LSAN_OPTIONS"]
	}
	return env
}
