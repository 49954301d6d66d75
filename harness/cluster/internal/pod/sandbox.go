package pod

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

// This file describes pods for the runtimes that run the programs of this machine.

// Sandbox describes the sandbox of the node, without its directories.
func (p *Pod) Sandbox() sandbox.Spec {
	var hosts strings.Builder
	hosts.WriteString("127.0.0.1 localhost\n")
	for _, peer := range p.set.All() {
		fmt.Fprintf(&hosts, "%s %s\n", peer.Node.Addr, peer.ID())
	}
	spec := &p.set.spec
	return sandbox.Spec{Name: string(p.ID()), Program: cmp.Or(spec.Images[p.ID()], spec.Image),
		Next: spec.Next, Hosts: hosts.String()}
}

// Process describes the process of a start in that sandbox. extraEnv is added to its environment.
func (p *Pod) Process(s Start, extraEnv map[string]string) (sandbox.Process, error) {
	process := sandbox.Process{Program: sandbox.ProgramPath(s.Next), WorkDir: s.Command.WorkDir,
		DataDir: s.Command.DataDir, Files: slices.Sorted(maps.Keys(s.Command.Files))}
	env := map[string]string{"HOSTNAME": string(p.ID())}
	for _, variable := range sandbox.Environment(p.set.spec.Run) {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	maps.Copy(env, Env(s.Command.Env, nil))
	maps.Copy(env, extraEnv)
	for _, name := range slices.Sorted(maps.Keys(env)) {
		process.Env = append(process.Env, name+"="+env[name])
	}
	name := filepath.Base(p.Sandbox().Program)
	if s.Next {
		name = filepath.Base(p.set.spec.Next)
	}
	if process.Argv = s.Action.CommandLine([]string{name}, s.Command.Args); process.Argv[0] != name {
		process.Program = process.Argv[0]
	}
	return process, s.Action.CheckShell([]string{name}, s.Command.Args)
}
