//go:build !linux

package agent

import "errors"

// Gate is the main function of the launcher, which starts a node's program in its container. It
// needs Linux, and returns an error on this platform.
func Gate([]string) error { return errors.New("disk faults need Linux") }
