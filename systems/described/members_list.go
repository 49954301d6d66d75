package described

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// membership lists and changes the members of the cluster.
type membership struct {
	layout *layout
	via    administrator
}

// member is an entry in the list of the members.
type member struct {
	sut.Node
	storeID string // the store's own ID for the member; empty if the list has none
	learner bool
}

// indexOf returns the position of a node in list, or -1.
func indexOf(list []member, id sut.NodeID) int {
	return slices.IndexFunc(list, func(m member) bool { return m.ID == id })
}

// memberEntries is the unparsed member list, with one entry for each member; see
// [layout.parseMember] for the format.
type memberEntries struct {
	Voters   []string `json:"voters"`
	Learners []string `json:"learners"`
}

// list asks n for the members. During a change, the store may list a node twice. Such a node
// is returned once, as a voter if either entry is a voter.
func (ms membership) list(ctx context.Context, n sut.Node) (list []member, err error) {
	entries, err := ms.via.fetchMembers(ctx, n)
	if err == nil && len(entries.Voters) == 0 {
		err = errors.New("the answer names no voting member")
	}
	if err != nil {
		return nil, fmt.Errorf("list the members on %s: %w", n.ID, err)
	}
	for i, entry := range slices.Concat(entries.Voters, entries.Learners) {
		m, known := ms.layout.parseMember(entry)
		if !known {
			return nil, fmt.Errorf("list the members on %s: %.100q is not the ID, number or address "+
				"of a node", n.ID, entry)
		}
		if !ms.layout.spec.Votes(ms.layout.nodeOf(m.Node, ms.layout.knownNodes())) {
			continue // a store may list its observers, which never join or leave
		}
		m.learner = i >= len(entries.Voters)
		if indexOf(list, m.ID) < 0 {
			list = append(list, m)
		}
	}
	return list, nil
}

// parseMember parses a word of the form NODE or NODE=ID. NODE is the ID, the number or the address
// of a node; an address may have a port or be part of a URL. ID is the store's own ID.
func (l *layout) parseMember(entry string) (m member, known bool) {
	name, storeID, _ := strings.Cut(entry, "=")
	all := l.knownNodes()
	nodes := l.nodesOf(all, all)
	i := l.findNode(name, nodes)
	if i < 0 {
		number := sysfile.ParseAddress(name).Host
		i = slices.IndexFunc(nodes, func(n tmpl.Node) bool { return strconv.Itoa(n.Number) == number })
	}
	if i >= 0 {
		return member{Node: all[i], storeID: storeID}, true
	}
	return member{}, false
}
