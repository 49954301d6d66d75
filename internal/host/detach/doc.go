// Package detach starts processes that do not receive the terminal's Ctrl-C, so that raftcheck
// decides when they end.
package detach
