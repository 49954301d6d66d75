// Package services holds the rules of Compose for every runtime that runs images: which service
// each pod has, with which command, volumes and addresses, and when it may start.
package services

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/deploy"
)

// Project is the services of one cluster.
type Project struct {
	// Nodes has a service for each pod of [pod.Set.All], and Others for each of [pod.Set.Services].
	Nodes, Others []deploy.Service

	// subnet replaces the subnets of the Compose file, and addresses its fixed addresses.
	subnet    netip.Prefix
	subnets   []netip.Prefix
	addresses map[netip.Addr]netip.Addr
}

// NewProject gives each pod its service. A node that no Compose file describes gets a [Plain] one.
func NewProject(spec cluster.Spec, set *pod.Set, subnet netip.Prefix) (*Project, error) {
	p := &Project{subnet: subnet, addresses: map[netip.Addr]netip.Addr{}}
	d := deploy.Of(spec.System)
	if d == nil {
		for _, n := range set.All() {
			p.Nodes = append(p.Nodes, Plain(n.ID()))
		}
		return p, nil
	}
	if len(d.Nodes) != spec.Nodes {
		return nil, fmt.Errorf("the Compose file has %d nodes, but the run needs %d",
			len(d.Nodes), spec.Nodes)
	}
	p.Nodes, p.Others, p.subnets = slices.Clone(d.Nodes), d.Others, d.Subnets
	for _, n := range set.Spares() {
		// Ignore the settings that Spare finds ambiguous: the system's join command sets them.
		spare, _ := d.Spare(len(p.Nodes)+1, n.Addr)
		hasSameName := func(s deploy.Service) bool { return slices.Contains(s.Aliases, spare.Name) }
		if slices.ContainsFunc(slices.Concat(d.Nodes, d.Others), hasSameName) {
			return nil, fmt.Errorf("the name %s is reserved for a new member; rename the Compose "+
				"service that has this name", spare.Name)
		}
		p.Nodes = append(p.Nodes, spare)
	}
	pods := slices.Concat(set.All(), set.Services())
	for i, s := range slices.Concat(p.Nodes, p.Others) {
		for _, fixed := range s.Addrs {
			p.addresses[fixed] = pods[i].Node.Addr
		}
	}
	return p, nil
}

// Remap returns a service with the run's addresses in place of the fixed addresses of the Compose
// file. It leaves out the files of its volumes.
func (p *Project) Remap(s deploy.Service) deploy.Service {
	s.Entrypoint, s.Command = p.RemapAll(s.Entrypoint), p.RemapAll(s.Command)
	s.Hosts, s.Env, s.Files = p.RemapAll(s.Hosts), maps.Clone(s.Env), p.RemapFiles(s.Files)
	for name, value := range s.Env {
		s.Env[name] = p.remapText(value)
	}
	return s
}

// RemapFiles is [Project.Remap] for files.
func (p *Project) RemapFiles(files []deploy.File) []deploy.File {
	files = slices.Clone(files)
	for i, f := range files {
		if !f.IsBinary() { // a text of another length would break a binary file
			files[i].Content = p.remapText(f.Content)
		}
	}
	return files
}

// RemapAll is [Project.Remap] for words.
func (p *Project) RemapAll(words []string) []string {
	words = slices.Clone(words)
	for i, word := range words {
		words[i] = p.remapText(word)
	}
	return words
}

func (p *Project) remapText(text string) string {
	return deploy.ReplaceAddrs(deploy.ReplaceSubnets(text, p.subnets, p.subnet), p.addresses)
}
