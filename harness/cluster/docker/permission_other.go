//go:build !unix

package docker

// permissionError returns nil: this system has no sockets with owners.
func (address) permissionError() error { return nil }
