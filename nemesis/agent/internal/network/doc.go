// Package network injects faults into the network namespace that the agent shares with a node: it
// cuts and shapes links, resets connections, redirects messages, and changes the node's address.
package network
