package network

import (
	"errors"
	"fmt"

	"github.com/vishvananda/netlink"
)

// RemoveLeftovers removes the network state that exited processes leave in the kernel: TCP
// connections, conntrack entries and ARP entries. Faults remove their own rules and routes. It
// needs no privileges outside the user namespace.
func RemoveLeftovers() error {
	err := abortAll()
	// Ignore the error: the kernel may lack the conntrack module or its netlink interface.
	_ = netlink.ConntrackTableFlush(netlink.ConntrackTable)
	return errors.Join(err, forgetNeighbors())
}

// abortAll aborts connections until there are none. Connections in TIME-WAIT need Linux 6.0.
func abortAll() error {
	const passes = 5 // a connection that changes its state may be missed
	for pass := 0; ; pass++ {
		var left []connection
		err := eachSocket(func(c connection, state uint8) {
			if state != netlink.TCP_LISTEN { // a listener can only be the container engine's DNS server
				left = append(left, c)
			}
		})
		if err != nil || len(left) == 0 {
			return err
		}
		if pass == passes {
			return fmt.Errorf("connection %v was aborted but still exists", left[0])
		}
		for _, c := range left {
			if _, err := c.abort(); err != nil {
				return err
			}
		}
	}
}

// forgetNeighbors empties the ARP table.
func forgetNeighbors() error {
	all, err := netlink.NeighList(0, netlink.FAMILY_V4)
	for _, n := range all {
		if n.State&netlink.NUD_NOARP == 0 {
			_ = netlink.NeighDel(&n) // it may have expired
		}
	}
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("list neighbors: %w", err)
	}
	return nil
}
