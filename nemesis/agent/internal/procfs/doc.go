// Package procfs reads the processes of a node from /proc. It is empty on other systems than Linux.
package procfs
