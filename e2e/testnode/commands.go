package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
)

// runCommand runs a command from the test suite, split into words, and returns the response. It
// returns "" if the command is not one of these:
//
//	exit CODE         ends the process
//	crash child       runs a child that dies of SIGABRT, and prints nothing
//	dial ADDR         returns "connected", or the error
//	emit ADDR         sends a UDP packet, and returns the address that it has sent it from
//	print TEXT        prints it to standard error
//	use MIB           uses MIB megabytes of memory
//	write NAME TEXT   writes the text to a file
//	sync NAME TEXT    does the same, and syncs it
//	stall NAME        begins to write and sync a file, and does not wait for that
//	read NAME         returns the file's text
func (n *node) runCommand(command []string) string {
	if len(command) < 2 {
		return ""
	}
	argument := strings.Join(command[1:], " ")
	var err error
	response := "written"
	switch command[0] {
	case "exit":
		code, _ := strconv.Atoi(argument)
		os.Exit(code) //nolint:revive // the command is to exit at once
	case "crash":
		return fmt.Sprint("the child ended: ", exec.Command("/proc/self/exe", "abort").Run())
	case "dial":
		return dial(argument, "", sendTimeout)
	case "emit":
		response, err = emit(argument)
	case "print":
		fmt.Fprintln(os.Stderr, argument)
		return "printed"
	case "use":
		mib, _ := strconv.Atoi(argument)
		useMemory(mib << 20)
		return "used"
	case "write", "sync":
		err = n.write(command[1], strings.Join(command[2:], " "), command[0] == "sync")
	case "stall":
		go func() { _ = n.write(argument, "x", true) }() // the test ends the process first
	case "read":
		var text []byte
		text, err = os.ReadFile(filepath.Join(n.dataDir, argument))
		response = string(text)
	default:
		return ""
	}
	if err != nil {
		return "error: " + err.Error()
	}
	return response
}

// emit sends a UDP packet, and returns the address from which it was sent, or would have been.
func emit(addr string) (from string, err error) {
	conn, err := net.Dial("udp", addr)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_, _ = conn.Write([]byte("hello")) // the receiver knows whether it has arrived
	return conn.LocalAddr().(*net.UDPAddr).IP.String(), nil
}

func (n *node) write(name, text string, sync bool) error {
	f, err := os.OpenFile(filepath.Join(n.dataDir, name), os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteString(text); err != nil || !sync {
		return err
	}
	return f.Sync()
}

// useMemory allocates size bytes of memory and writes to them.
func useMemory(size int) {
	b := make([]byte, size)
	for i := 0; i < len(b); i += os.Getpagesize() {
		b[i] = 1
	}
	runtime.KeepAlive(b)
}
