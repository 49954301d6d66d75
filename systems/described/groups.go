package described

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

var _ sut.Grouped = (*System)(nil)

// Groups implements [sut.Grouped].
func (s *System) Groups() []string {
	if s.spec.Groups == nil {
		return nil
	}
	return s.spec.Groups.Names
}

// GroupOf implements [sut.Grouped]. A set such as "s4" has a key for each element, such as "s4/17".
// If those keys lie in several groups, the result is "", so that the successes of one group do not
// count for another.
func (s *System) GroupOf(key string) string {
	groupOf := func(key string) string {
		group, _ := s.scope.groupOf(key) // the request for the key reports the error
		return group
	}
	if !s.spec.Client.SplitsRanges {
		return groupOf(rangeOf(key))
	}
	if !topology.IsSet(key) {
		return groupOf(key)
	}
	const sampleElements = 32
	group := groupOf(key + "/0")
	for i := range sampleElements {
		if groupOf(fmt.Sprint(key, "/", i)) != group {
			return ""
		}
	}
	return group
}

// rangeOf returns the part of a key before its first slash, which all keys of a range share.
func rangeOf(key string) string {
	key, _, _ = strings.Cut(key, "/")
	return key
}

// groupOf returns the group of a key. The key is given without the run's prefix.
func (s *scope) groupOf(key string) (string, error) {
	g := s.spec.Groups
	if g == nil {
		return "", nil
	}
	if g.OfKey.Template == nil {
		return g.Names[topology.KeyNumber(key)%len(g.Names)], nil
	}
	name, err := g.OfKey.Render(tmpl.KeyData{Key: s.prefix + key, Options: s.layout.options})
	if err != nil {
		return "", g.OfKey.From.Errorf("for the key %s: %w", key, err)
	}
	if name = strings.TrimSpace(name); !slices.Contains(g.Names, name) {
		return "", g.OfKey.From.Errorf("it gives %.40q for the key %s; want one of %s", name, key,
			strings.Join(g.Names, ", "))
	}
	return name, nil
}

// withGroupOf returns a context that names the group of a key, which is given without the run's
// prefix. For an empty key it returns ctx, so that the request stays in the group of its operation.
func (s *scope) withGroupOf(ctx context.Context, key string) (context.Context, error) {
	if key == "" {
		return ctx, nil
	}
	// A client program may send the request for a whole range to the group named here, so all keys of
	// the range must name the same group.
	if c := &s.spec.Client; !c.SplitsRanges || c.Processes {
		key = rangeOf(key)
	}
	group, err := s.groupOf(key)
	if err != nil {
		return ctx, renderError(err)
	}
	return sut.WithGroup(ctx, group), nil
}

// checkGroups tries the rule for groups on typical keys.
func (s *scope) checkGroups() error {
	const sampleKeys = 100
	for i := range sampleKeys {
		if _, err := s.groupOf(fmt.Sprint("k", i)); err != nil {
			return err
		}
	}
	return nil
}

// groupMembers converts a store's list of the members of a group to [sut.Status.Members].
func (l *layout) groupMembers(list string) (string, error) {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,"[]`, r) }
	var ids []string
	for name := range strings.FieldsFuncSeq(list, isSeparator) {
		m, known := l.parseMember(name)
		if !known {
			return "", fmt.Errorf("the members of the group include %.100q, which is not the ID, number "+
				"or address of a node", name)
		}
		if l.spec.Votes(l.nodeDataOf(m.Node).Node) {
			ids = append(ids, string(m.ID))
		}
	}
	return strings.Join(ids, " "), nil
}
