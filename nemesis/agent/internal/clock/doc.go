// Package clock skews the clocks of a node's processes, by patching their vDSO with ptrace. It
// works on Linux, for amd64 and arm64.
package clock
