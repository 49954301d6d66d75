// Package handover replaces the standard streams of a process in a container with pipes of the
// harness, so that their data does not pass through the container engine.
//
// The harness mounts a socket into the container. The process connects and receives one message:
// its control data holds the pipes, and each of its bytes is the file descriptor that a pipe
// replaces.
package launcher

// Socket is the path of the harness's socket in a container.
const Socket = "/.raftcheck-streams"
