//go:build !linux

package campaign

// allowedCPUs returns nil, since the CPUs on which this process may run are not known.
func allowedCPUs() []int { return nil }
