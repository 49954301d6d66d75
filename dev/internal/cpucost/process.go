package cpucost

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Kind is a kind of process.
type Kind string

// The kinds of processes.
const (
	Nodes     Kind = "nodes"
	Agents    Kind = "agents"
	Driver    Kind = "client driver"
	Raftcheck Kind = "raftcheck"
	Engine    Kind = "engine"
	Other     Kind = "other"
)

// Kinds returns all kinds.
func Kinds() []Kind { return []Kind{Nodes, Agents, Driver, Raftcheck, Engine, Other} }

// kindOf returns the kind of a process with a command line, and the kind of its children.
func kindOf(commandLine string) (own, children Kind) {
	program, args, _ := strings.Cut(commandLine, "\x00")
	command, _, _ := strings.Cut(args, "\x00")
	isNamed := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool {
			return strings.HasPrefix(filepath.Base(program), p)
		})
	}
	switch {
	case isNamed("docker", "containerd", "runc", "fuse-overlayfs"):
		return Engine, Engine
	case isNamed("raftnode", "node"):
		return Nodes, Nodes
	case !isNamed("raftcheck", "gate", "exe"): // raftcheck also starts itself as /proc/self/exe
		return Other, Other
	case command == "gate", command == "fabric": // the launcher and the supervisor
		return Agents, Nodes
	case command == "agent", command == "pod":
		return Agents, Agents
	case command == "driver":
		return Driver, Driver
	}
	return Raftcheck, Raftcheck
}

// process is a sample of a process. Times are in seconds.
type process struct {
	parent             string
	kind, childKind    Kind
	ownTime, childTime float64 // CPU time of the process, and of its reaped children
	// alreadyCounted is the CPU time of exited children that was counted while they ran, and has not
	// yet appeared in childTime. It is subtracted when it does, so that it is not counted twice. It
	// is kept for one more sample, because a sample is not atomic.
	alreadyCounted float64
}

// account adds the CPU time used between two samples to secondsByKind. Sampling misses the time
// that a process uses between its last sample and its exit, so that time is taken from the parent's
// childTime.
func account(secondsByKind map[Kind]float64, last, now map[string]*process) {
	for id, p := range last {
		if now[id] != nil {
			continue
		}
		ancestor := p.parent
		for now[ancestor] == nil && last[ancestor] != nil {
			ancestor = last[ancestor].parent
		}
		if a := now[ancestor]; a != nil {
			a.alreadyCounted += p.ownTime + p.childTime
		}
	}
	for id, p := range now {
		var before process
		if last[id] != nil {
			before = *last[id]
		}
		reapedTime := max(0, p.childTime-before.childTime-before.alreadyCounted)
		secondsByKind[p.kind] += max(0, p.ownTime-before.ownTime)
		secondsByKind[p.childKind] += max(0, reapedTime-p.alreadyCounted)
		p.alreadyCounted = max(0, p.alreadyCounted-reapedTime)
	}
}

// processes returns all processes, by their IDs. A process keeps the kind that it had in the last
// sample if it has been idle since, or has lost its command line by exiting.
func processes(last map[string]*process) map[string]*process {
	all := map[string]*process{}
	entries, _ := os.ReadDir("/proc") // idleTime reports that it is missing
	for _, e := range entries {
		id := e.Name()
		if id[0] > '9' {
			continue
		}
		stat := readProc(id, "stat")
		fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
		if len(fields) < 15 {
			continue
		}
		p := &process{parent: fields[1], kind: Other, childKind: Other,
			ownTime: sumTicks(fields[11:13]), childTime: sumTicks(fields[13:15])}
		before := last[id]
		if before != nil {
			p.kind, p.childKind = before.kind, before.childKind
		}
		if before == nil || before.ownTime != p.ownTime || before.childTime != p.childTime {
			if line := readProc(id, "cmdline"); line != "" {
				p.kind, p.childKind = kindOf(line)
			}
		}
		all[id] = p
	}
	return all
}

// readProc returns a file of a process, or "" if the process has exited.
func readProc(id, name string) string {
	text, _ := os.ReadFile(filepath.Join("/proc", id, name))
	return string(text)
}

func sumTicks(fields []string) (seconds float64) {
	for _, f := range fields {
		ticks, _ := strconv.ParseFloat(f, 64) // the kernel writes numbers
		seconds += ticks / ticksPerSecond
	}
	return seconds
}
