//go:build !unix

package docker

// forbidden returns nil: this system has no sockets with owners.
func (address) forbidden() error { return nil }
