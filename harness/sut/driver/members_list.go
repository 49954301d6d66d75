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

// memberWords has a word for each member, see [System.parseMember].
type memberWords struct {
	Voters   []string `json:"voters"`
	Learners []string `json:"learners"`
}

// listMembers asks n for the members. A node that is listed twice, as during a change, is returned
// once, and votes if any of its entries does.
func (s *System) listMembers(ctx context.Context, n sut.Node) (list []member, err error) {
	words, err := s.askMembers(ctx, n)
	if err == nil && len(words.Voters) == 0 {
		err = errors.New("the answer names no voting member")
	}
	if err != nil {
		return nil, fmt.Errorf("list the members on %s: %w", n.ID, err)
	}
	for i, word := range slices.Concat(words.Voters, words.Learners) {
		m, known := s.parseMember(word)
		if !known {
			return nil, fmt.Errorf("list the members on %s: %.100q is not the ID, number or address "+
				"of a node", n.ID, word)
		}
		if !s.spec.votes(s.nodeOf(m.Node, s.knownNodes())) {
			continue // a store may list its observers, which never join or leave
		}
		if m.learner = i >= len(words.Voters); indexOf(list, m.ID) < 0 {
			list = append(list, m)
		}
	}
	return list, nil
}

func (s *System) askMembers(ctx context.Context, n sut.Node) (words memberWords, err error) {
	if s.spec.Program != nil {
		raw, err := s.askAboutMembers(ctx, n, "list", nil)
		if err == nil && json.Unmarshal(raw, &words) != nil {
			err = fmt.Errorf("the client program answered %.100q: want a value with voters", raw)
		}
		return words, err
	}
	c, spec := s.requestConn(n), s.spec.Members.List
	defer c.Close()
	a, _, err := c.do(ctx, &spec.opSpec, question{})
	if err != nil {
		return words, err
	}
	voters, badVoters := spec.Voters.fill(a)
	learners, badLearners := spec.Learners.fill(a)
	return memberWords{strings.Fields(voters), strings.Fields(learners)},
		errors.Join(badVoters, badLearners)
}

// parseMember parses a word of the form NODE or NODE=ID. NODE is the ID, the number or the address
// of a node; an address may have a port or be part of a URL. ID is the store's own ID.
func (s *System) parseMember(word string) (m member, known bool) {
	name, storeID, _ := strings.Cut(word, "=")
	all := s.knownNodes()
	nodes := s.nodesOf(all, all)
	i := s.findNode(name, nodes)
	if i < 0 {
		number := parseAddress(name).host
		i = slices.IndexFunc(nodes, func(n node) bool { return strconv.Itoa(n.Number) == number })
	}
	if i >= 0 {
		return member{Node: all[i], storeID: storeID}, true
	}
	return member{}, false
}

// askAboutMembers sends a request about the members to a client program of n.
func (s *System) askAboutMembers(
	ctx context.Context, n sut.Node, function string, value map[string]any,
) (answer json.RawMessage, err error) {
	var raw json.RawMessage
	if value != nil {
		if raw, err = json.Marshal(value); err != nil {
			return nil, sut.Failed(err)
		}
	}
	c := s.programClient(s.privateProgram(n))
	defer c.Close()
	return c.Do(ctx, "members", function, "", raw)
}

// forProgram returns the value of the request to a client program.
func (c memberChange) forProgram() map[string]any {
	object := func(n node) map[string]any {
		return map[string]any{"id": n.ID, "addr": n.Addr, "number": n.Number}
	}
	if c.Member.ID != "" {
		value := object(c.Member)
		if c.MemberID != "" {
			value["member_id"] = c.MemberID
		}
		return value
	}
	objects := func(nodes []node) []map[string]any {
		all := []map[string]any{}
		for _, n := range nodes {
			all = append(all, object(n))
		}
		return all
	}
	return map[string]any{"voters": objects(c.Voters), "learners": objects(c.Learners)}
}
