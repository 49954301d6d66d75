package driver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
)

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
// [System.parseMember] for the format.
type memberEntries struct {
	Voters   []string `json:"voters"`
	Learners []string `json:"learners"`
}

// listMembers asks n for the members. During a change, the store may list a node twice. Such a node
// is returned once, as a voter if either entry is a voter.
func (s *System) listMembers(ctx context.Context, n sut.Node) (list []member, err error) {
	entries, err := s.fetchMembers(ctx, n)
	if err == nil && len(entries.Voters) == 0 {
		err = errors.New("the answer names no voting member")
	}
	if err != nil {
		return nil, fmt.Errorf("list the members on %s: %w", n.ID, err)
	}
	for i, entry := range slices.Concat(entries.Voters, entries.Learners) {
		m, known := s.parseMember(entry)
		if !known {
			return nil, fmt.Errorf("list the members on %s: %.100q is not the ID, number or address "+
				"of a node", n.ID, entry)
		}
		if !s.spec.Votes(s.nodeOf(m.Node, s.knownNodes())) {
			continue // a store may list its observers, which never join or leave
		}
		m.learner = i >= len(entries.Voters)
		if indexOf(list, m.ID) < 0 {
			list = append(list, m)
		}
	}
	return list, nil
}

func (s *System) fetchMembers(ctx context.Context, n sut.Node) (entries memberEntries, err error) {
	if s.spec.Program != nil {
		raw, err := s.callMembersFunction(ctx, n, "list", nil)
		if err == nil && json.Unmarshal(raw, &entries) != nil {
			err = fmt.Errorf("the client program answered %.100q: want a value with voters", raw)
		}
		return entries, err
	}
	c, spec := s.requestConn(n), s.spec.Members.List
	defer c.Close()
	resp, _, err := c.do(ctx, &spec.OpSpec, tmpl.RequestData{})
	if err != nil {
		return entries, err
	}
	voters, votersErr := spec.Voters.Render(resp)
	learners, learnersErr := spec.Learners.Render(resp)
	return memberEntries{strings.Fields(voters), strings.Fields(learners)},
		errors.Join(votersErr, learnersErr)
}

// parseMember parses a word of the form NODE or NODE=ID. NODE is the ID, the number or the address
// of a node; an address may have a port or be part of a URL. ID is the store's own ID.
func (s *System) parseMember(entry string) (m member, known bool) {
	name, storeID, _ := strings.Cut(entry, "=")
	all := s.knownNodes()
	nodes := s.nodesOf(all, all)
	i := s.findNode(name, nodes)
	if i < 0 {
		number := sysfile.ParseAddress(name).Host
		i = slices.IndexFunc(nodes, func(n tmpl.Node) bool { return strconv.Itoa(n.Number) == number })
	}
	if i >= 0 {
		return member{Node: all[i], storeID: storeID}, true
	}
	return member{}, false
}

// callMembersFunction sends a request about the members to a client program of n.
func (s *System) callMembersFunction(
	ctx context.Context, n sut.Node, function string, value map[string]any,
) (response json.RawMessage, err error) {
	var raw json.RawMessage
	if value != nil {
		if raw, err = json.Marshal(value); err != nil {
			return nil, sut.Failed(err)
		}
	}
	c := s.programClient(s.newPrivateProgram(n))
	defer c.Close()
	return c.Do(ctx, "members", function, "", raw)
}

// forProgram returns c as the field "value" of a request to a client program.
func forProgram(c tmpl.MemberChange) map[string]any {
	object := func(n tmpl.Node) map[string]any {
		return map[string]any{"id": n.ID, "addr": n.Addr, "number": n.Number}
	}
	if c.Member.ID != "" {
		value := object(c.Member)
		if c.MemberID != "" {
			value["member_id"] = c.MemberID
		}
		return value
	}
	objects := func(nodes []tmpl.Node) []map[string]any {
		all := []map[string]any{}
		for _, n := range nodes {
			all = append(all, object(n))
		}
		return all
	}
	return map[string]any{"voters": objects(c.Voters), "learners": objects(c.Learners)}
}
