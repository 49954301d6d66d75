// Package covreader is the agent's part of package coverage. It reads the counters of the node's Go
// processes, and the files that instrumented programs write.
package covreader
