//go:build unix

package docker

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// permissionError returns why this user may not open the socket of an engine, with the command that
// solves it. It returns nil if the problem is not a missing permission.
func (a address) permissionError() error {
	path, ok := strings.CutPrefix(a.host, "unix://")
	if !ok {
		return nil
	}
	conn, err := net.Dial("unix", path)
	if err == nil {
		conn.Close()
		return nil
	}
	if !errors.Is(err, fs.ErrPermission) {
		return nil
	}
	e := &Error{Problem: "Docker is running, but you are not allowed to open " + path,
		Err:    fs.ErrPermission,
		Advice: "run raftcheck as root, or check the permissions: ls -l " + path}
	group, err := groupOf(path)
	if err != nil || group.Gid == "0" {
		return e
	}
	me, err := user.Current()
	if err != nil {
		return e
	}
	e.Problem = fmt.Sprintf("Docker is running, but you are not in the group %s", group.Name)
	e.Advice = fmt.Sprintf("sudo usermod -aG %s %s, and log in again", group.Name, me.Username)
	if groups, err := me.GroupIds(); err == nil && slices.Contains(groups, group.Gid) {
		e.Problem = fmt.Sprintf("Docker is running, but you were added to the group %s after you "+
			"logged in",
			group.Name)
		e.Advice = "log in again, or: newgrp " + group.Name
	}
	return e
}

// groupOf returns the group of a file.
func groupOf(path string) (*user.Group, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return user.LookupGroupId(strconv.Itoa(int(stat.Gid)))
}
