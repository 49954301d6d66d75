// Package clock skews the clocks of a node's processes, by patching their vDSO with ptrace. It
// works on Linux, for amd64 and arm64.
//
// The vDSO is code that the kernel maps into each process to read clocks without a system call. The
// agent stops the process (see tracee), maps its own code and data into it, and diverts the vDSO's
// functions to that code (see patch). The code reads the true time and applies a linear function to
// it (see transform).
package clock
