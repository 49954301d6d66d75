// Witness prints what a program sees of its container, and then waits. As a job, it changes a
// shared directory and exits.
package main

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

func see(what ...any) { fmt.Println(append([]any{"sees"}, what...)...) }

func read(name string) string {
	text, _ := os.ReadFile(name)
	return string(text)
}

func main() {
	if os.Args[1] == "job" {
		if err := os.WriteFile("/m/shared/file", []byte("from the job"), 0o644); err != nil {
			panic(err)
		}
		return
	}
	host, _ := os.Hostname()
	dir, _ := os.Getwd()
	groups, _ := os.Getgroups()
	stdin, _ := os.Stdin.Stat()
	see(os.Args, dir, "user", os.Getuid(), os.Getgid(), groups, "stdin", stdin.Mode().Type())
	see("domain", strings.TrimSpace(read("/proc/sys/kernel/domainname")))
	for _, v := range slices.Sorted(slices.Values(os.Environ())) {
		// The default host name and the addresses are the run's own, and so are the paths for coverage.
		name, value, _ := strings.Cut(v, "=")
		if !slices.Contains([]string{"HOSTNAME", "IP", "NET"}, name) &&
			!strings.HasPrefix(value, "/.raftcheck-coverage") {
			see(v)
		}
	}
	if _, subnet, err := net.ParseCIDR(os.Getenv("NET")); err == nil {
		see(host, isOwn(os.Getenv("IP")), subnet.Contains(net.ParseIP(os.Getenv("IP"))))
	}
	for _, name := range strings.Fields(os.Getenv("NAMES")) {
		see(name, "is its name:", isOwn(name))
	}
	for line := range strings.Lines(read("/proc/self/limits") + read("/proc/self/status")) {
		if strings.HasPrefix(line, "Max") || strings.HasPrefix(line, "CapBnd") {
			see(strings.Fields(line))
		}
	}
	seeFiles("/m")
	seeFiles("/run/secrets")
	seeFiles("/dev/shm")
	see("no more")
	time.Sleep(10 * time.Minute)
}

func isOwn(name string) bool {
	found, _ := net.LookupHost(name)
	own, _ := net.InterfaceAddrs()
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		return slices.Contains(found, a.(*net.IPNet).IP.String())
	})
}

func seeFiles(root string) {
	const tmpfsMagic, readOnly = 0x01021994, 1
	filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		var s syscall.Statfs_t
		switch {
		case err != nil || syscall.Statfs(name, &s) != nil:
			see(name, "is missing")
		case !d.IsDir():
			see(name, strings.Fields(read(name)))
		case name == "/dev/shm" || name == "/m/tmp":
			see(name, s.Type == tmpfsMagic, s.Blocks)
		default:
			see(name, "read-only:", s.Flags&readOnly != 0)
		}
		return nil
	})
}
