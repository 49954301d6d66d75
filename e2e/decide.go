// Package e2e has what the tests of the whole program share. The tests are in its subdirectories.
package e2e

import (
	"time"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// UntilDecided calls command with a time limit or a budget, and returns its exit code. A busy
// machine may do too little in that time for a verdict, so after UNKNOWN the command gets twice the
// time, as raftcheck advises, up to eight times the first limit. Any other result is final.
func UntilDecided(first time.Duration, command func(limit time.Duration) int) int {
	code := exit.Unknown
	for limit := first; code == exit.Unknown && limit <= 8*first; limit *= 2 {
		code = command(limit)
	}
	return code
}
