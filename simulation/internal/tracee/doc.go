// Package tracee controls the threads of other processes with ptrace, on amd64. All calls must come
// from the thread that traces them.
//
// A traced thread that is stopped accepts every request, unless somebody has killed it. A
// simulation cannot go on after that, so the functions panic with an [Error] instead of returning
// it.
package tracee

// Error is the value of a panic.
type Error struct{ error }
