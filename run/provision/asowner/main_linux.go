// Command asowner is the entry point of the image that docker-compose.yml builds for raftcheck:
//
//	asowner PROGRAM ARG...
//
// It executes the program as the owner of the current directory, with the group of Docker's socket.
// That directory is mounted from the host, and the user would need sudo to delete files that root
// created in it. Compose cannot set the user itself, since it knows neither the owner nor the
// group.
package main

import (
	"fmt"
	"os"
	"syscall"
)

// socket is where docker-compose.yml mounts the engine's socket.
const socket = "/var/run/docker.sock"

// exitFailure is the exit code of raftcheck for its own failures.
const exitFailure = 255

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: asowner PROGRAM ARG...")
		os.Exit(exitFailure)
	}
	err := becomeOwner()
	if err == nil {
		err = syscall.Exec(os.Args[1], os.Args[1:], os.Environ())
	}
	fmt.Fprintf(os.Stderr, "raftcheck: start %s as the owner of the folder: %v\n", os.Args[1], err)
	os.Exit(exitFailure)
}

// becomeOwner switches this process to the owner of the current directory. It does nothing if the
// process is not root, if root owns the directory, or if the owner could not open the socket.
func becomeOwner() error {
	var dir, engine syscall.Stat_t
	if err := syscall.Stat(".", &dir); err != nil {
		return err
	}
	groups := []int{}
	if syscall.Stat(socket, &engine) == nil { // otherwise raftcheck reports that no engine answers
		if !canOpen(dir.Uid, engine) {
			return nil // a run that leaves files of root is better than no run
		}
		groups = append(groups, int(engine.Gid))
	}
	if os.Getuid() != 0 || dir.Uid == 0 { // the user has set --user, or the engine maps the owner
		return nil
	}
	if err := syscall.Setgroups(groups); err != nil {
		return err
	}
	if err := syscall.Setgid(int(dir.Gid)); err != nil {
		return err
	}
	return syscall.Setuid(int(dir.Uid))
}

// canOpen reports whether a user who is in the group of a socket may connect to it.
func canOpen(uid uint32, s syscall.Stat_t) bool {
	if s.Uid == uid {
		return s.Mode&syscall.S_IWUSR != 0
	}
	return s.Mode&syscall.S_IWGRP != 0
}
