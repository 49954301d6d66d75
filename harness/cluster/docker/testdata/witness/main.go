// Witness prints what a program sees of its container, and then waits. As a job, it changes a
// shared directory and exits.
package main

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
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
	var names unix.Utsname
	var capabilities [2]unix.CapUserData
	var files unix.Rlimit
	unix.Uname(&names)
	unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &capabilities[0])
	unix.Getrlimit(unix.RLIMIT_NOFILE, &files)
	see("domain", unix.ByteSliceToString(names.Domainname[:]), "may", capabilities[0].Effective,
		"open", min(files.Max, 1000))
	for _, v := range slices.Sorted(slices.Values(os.Environ())) {
		// The default host name and the addresses are the run's own, and so are the paths for coverage
		// and assertions, and the options of sanitizers.
		name, value, _ := strings.Cut(v, "=")
		if !slices.Contains([]string{"HOSTNAME", "IP", "NET", "ANTITHESIS_SDK_LOCAL_OUTPUT"}, name) &&
			!strings.HasPrefix(value, "/.raftcheck-coverage") &&
			!strings.HasSuffix(value, "log_path=stderr") {
			see(v)
		}
	}
	if _, subnet, err := net.ParseCIDR(os.Getenv("NET")); err == nil {
		see(host, isOwn(os.Getenv("IP")), subnet.Contains(net.ParseIP(os.Getenv("IP"))))
	}
	for _, name := range strings.Fields(os.Getenv("NAMES")) {
		see(name, "is its name:", isOwn(name))
	}
	see("its host name resolves:", isOwn(host))
	for _, name := range append(strings.Fields(os.Getenv("PEERS")), host) {
		see("a reverse lookup leads back:", resolvesBack(name))
	}
	if read("/proc/self/status") != "" { // a simulation lacks it, and ptrace
		seeProcess()
	}
	seeFiles("/m")
	seeFiles("/run/secrets")
	seeFiles("/dev/shm")
	// Not /m/tmp: some versions of runc change the mode of a tmpfs when its container restarts.
	for _, dir := range []string{".", "/", "/etc", "/tmp", "/dev/shm", "/m/data"} {
		seeWrite(dir)
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	see("no more")
	if os.Args[1] == "plain" {
		go callStore()
	}
	select {
	case s := <-signals:
		see("the signal", s) // this becomes a part of the next report
	case <-time.After(10 * time.Minute):
	}
}

// callStore sends packets for a partition to drop.
func callStore() {
	if conn, err := net.Dial("udp", "store:9"); err == nil {
		for range time.Tick(100 * time.Millisecond) {
			conn.Write([]byte("hello"))
		}
	}
}

// seeProcess prints the limits, privileges and signal masks of a child that is stopped before its
// first instruction. The Go runtime has changed some of them in this process.
func seeProcess() {
	runtime.LockOSThread()
	child := exec.Command("/proc/self/exe", "job")
	child.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}
	if err := child.Start(); err != nil {
		panic(err)
	}
	syscall.Wait4(child.Process.Pid, nil, 0, nil)
	dir := fmt.Sprint("/proc/", child.Process.Pid)
	inherited := regexp.MustCompile(`(?m)^(Max|Cap|Sig(Blk|Ign)|Umask|NoNewPrivs|Seccomp:).*`)
	for _, line := range inherited.FindAllString(read(dir+"/limits")+read(dir+"/status"), -1) {
		see("in /proc", strings.Fields(line))
	}
	child.Process.Kill()
	child.Wait()
}

// resolvesBack reports whether the address of a host has a name that resolves to that address.
func resolvesBack(host string) bool {
	addrs, _ := net.LookupHost(host)
	return slices.ContainsFunc(addrs, func(addr string) bool {
		names, _ := net.LookupAddr(addr)
		return slices.ContainsFunc(names, func(name string) bool {
			back, _ := net.LookupHost(strings.TrimSuffix(name, "."))
			return slices.Contains(back, addr)
		})
	})
}

// seeWrite prints what an earlier start has left in dir, and whether a program can be saved there.
func seeWrite(dir string) {
	const executable = 1
	name := dir + "/written"
	see(name, "has", read(name), "write:", os.WriteFile(name, []byte("survived"), 0o755),
		"execute:", syscall.Access(name, executable))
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
