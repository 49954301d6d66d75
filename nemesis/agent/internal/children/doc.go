// Package children notices when a signal ends a process of a node other than its first process. It
// is empty on other systems than Linux.
//
// Since Linux 6.15, a pidfd provides the exit status of its process even after the parent has
// reaped it. This method needs no privileges, sees only the pod's processes, and leaves ptrace free
// for the clock faults. But the pidfd must be opened while the process runs, so a short-lived
// process may be missed.
package children
