package docker

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/docker/docker/api/types/filters"
)

// The labels of everything that a run creates: containers, networks and volumes. Images have only
// [LabelOurs], [LabelImage], [LabelBuild] and [LabelLibraries].
const (
	// LabelOurs is "true" on everything that raftcheck has created. Nothing else is ever removed.
	LabelOurs = "io.raftcheck"
	// LabelRun is the run.
	LabelRun = "io.raftcheck.run"
	// LabelNode is the node, if the object belongs to one.
	LabelNode = "io.raftcheck.node"
	// LabelRole is "agent", "node", "service", "driver", "copy" (a container that fills a volume,
	// or from which an image is read), "simulator", "guardian" (the reaper), "network" or "volume".
	LabelRole = "io.raftcheck.role"
	// LabelOwner is the process that created it, <host>:<pid>:<start time of the pid>.
	LabelOwner = "io.raftcheck.owner"
	// LabelBoot identifies the boot of the kernel and the process namespace in which that pid is
	// valid. The host name is not enough, since two machines may have the same name and use the same
	// engine.
	LabelBoot = "io.raftcheck.boot"
	// LabelGuarded is "true" if the run has a reaper on the engine: the run is dead if the reaper
	// has ended.
	LabelGuarded = "io.raftcheck.guarded"
	// LabelCreated is the creation time in seconds since 1970.
	LabelCreated = "io.raftcheck.created"
	// LabelKeep is "true" on objects to keep. Only an explicit clean-up of everything removes them.
	LabelKeep = "io.raftcheck.keep"
	// LabelImage is "tools" or the base name of the package that an image was built from.
	LabelImage = "io.raftcheck.image"
	// LabelBuild is the [history.Build] of an image's program, as JSON.
	LabelBuild = "io.raftcheck.build"
	// LabelLibraries lists the loader and then the libraries of an image's program, separated by
	// colons. It exists only if the program is not static.
	LabelLibraries = "io.raftcheck.libraries"
)

// Roles of containers that end with their harness, unlike agents and nodes.
const roleReaper, roleDriver = "guardian", "driver"

// owner is the process that a run belongs to.
type owner struct {
	host    string
	pid     int
	started uint64 // field 22 of /proc/PID/stat: distinguishes processes that reuse a pid
	boot    string // see [LabelBoot]
}

// currentOwner returns this process as an owner. Without /proc, started and boot are empty, and
// other processes can never find out that it is dead.
func currentOwner() owner {
	host, _ := os.Hostname()
	o := owner{host: host, pid: os.Getpid(), boot: bootID()}
	o.started, _ = startTime(o.pid)
	return o
}

func (o owner) label() string { return fmt.Sprintf("%s:%d:%d", o.host, o.pid, o.started) }

// parseOwner parses the labels of an owner. The host may contain colons; the numbers are the last
// two fields.
func parseOwner(label, boot string) (owner, bool) {
	f := strings.Split(label, ":")
	if len(f) < 3 {
		return owner{}, false
	}
	pid, err1 := strconv.Atoi(f[len(f)-2])
	started, err2 := strconv.ParseUint(f[len(f)-1], 10, 64)
	o := owner{host: strings.Join(f[:len(f)-2], ":"), pid: pid, started: started, boot: boot}
	return o, err1 == nil && err2 == nil
}

// liveness says whether an owner is alive.
type liveness int

const (
	livenessUnknown liveness = iota // on another machine, or unreadable
	alive
	dead // proven
)

// liveness returns whether the owner is alive. It is dead only if it ran on this kernel since the
// last boot, and its pid is free or used by another process.
func (o owner) liveness() liveness {
	me := currentOwner()
	if o.boot == "" || o.boot != me.boot || o.host != me.host || o.started == 0 {
		return livenessUnknown
	}
	started, err := startTime(o.pid)
	switch {
	case os.IsNotExist(err):
		return dead
	case err != nil:
		return livenessUnknown
	case started != o.started:
		return dead
	}
	return alive
}

// bootID returns an identifier of this boot of the kernel and this process namespace.
func bootID() string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	ns, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + "/" + ns
}

// startTime returns the start time of a process in ticks since boot. For a zombie it returns
// os.ErrNotExist.
func startTime(pid int) (uint64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	s := string(b)
	f := strings.Fields(s[strings.LastIndexByte(s, ')')+1:])
	if len(f) < 20 {
		return 0, fmt.Errorf("/proc/%d/stat has only %d fields", pid, len(f))
	}
	if f[0] == "Z" || f[0] == "X" {
		return 0, os.ErrNotExist
	}
	return strconv.ParseUint(f[19], 10, 64)
}

// labels returns the labels for an object of a run.
func labels(run, node, role string, keep bool) map[string]string {
	me := currentOwner()
	l := map[string]string{
		LabelOurs:    "true",
		LabelRun:     run,
		LabelRole:    role,
		LabelOwner:   me.label(),
		LabelBoot:    me.boot,
		LabelCreated: strconv.FormatInt(time.Now().Unix(), 10),
	}
	if node != "" {
		l[LabelNode] = node
	}
	if keep {
		l[LabelKeep] = "true"
	}
	return l
}

// withLabel returns a filter for objects with a label, and with this value unless it is empty. A
// filter has one label only: Podman returns networks and volumes that have any of several.
func withLabel(name, value string) filters.Args {
	if value != "" {
		name += "=" + value
	}
	return filters.NewArgs(filters.Arg("label", name))
}
