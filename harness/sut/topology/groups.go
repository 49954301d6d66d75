package topology

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Group is one of several Raft groups.
type Group[ID ~string] struct {
	Name string `json:"name"`
	// Members are its voters; nil if they are not known.
	Members []ID `json:"members,omitempty"`
}

// MayInclude reports whether a voter may be a member of the group.
func (g Group[ID]) MayInclude(id ID) bool {
	return g.Members == nil || slices.Contains(g.Members, id)
}

// Among returns the voters that may be members of the group.
func (g Group[ID]) Among(voters []ID) []ID {
	return slices.DeleteFunc(slices.Clone(voters), func(id ID) bool { return !g.MayInclude(id) })
}

// Groups lists the Raft groups of a store. It is empty unless there are several, and raftcheck can
// tell them apart. Otherwise the zero Group, whose name is "", stands for the whole cluster.
type Groups[ID ~string] []Group[ID]

// Names returns the names of the groups. Without groups, it returns the single name "".
func (gs Groups[ID]) Names() []string {
	names := make([]string, max(len(gs), 1))
	for i, g := range gs {
		names[i] = g.Name
	}
	return names
}

// Named returns the named group, or the zero Group.
func (gs Groups[ID]) Named(name string) Group[ID] {
	for _, g := range gs {
		if g.Name == name {
			return g
		}
	}
	return Group[ID]{}
}

// HaveMembers reports whether there are groups, and the members of each are known.
func (gs Groups[ID]) HaveMembers() bool {
	return len(gs) > 0 && !slices.ContainsFunc(gs, func(g Group[ID]) bool { return g.Members == nil })
}

// Tolerance returns how many voters may fail, whichever they are, while each group keeps a
// majority. It is at least 1, and exactly 1 if the members are not known.
func (gs Groups[ID]) Tolerance() int {
	if !gs.HaveMembers() {
		return 1
	}
	smallest := slices.MinFunc(gs, func(a, b Group[ID]) int { return len(a.Members) - len(b.Members) })
	return max(Minority(len(smallest.Members)), 1)
}

// ConvertGroups returns the same groups with another type for the names of nodes.
func ConvertGroups[To, From ~string](groups Groups[From]) (converted Groups[To]) {
	for _, g := range groups {
		var members []To
		for _, id := range g.Members {
			members = append(members, To(id))
		}
		converted = append(converted, Group[To]{g.Name, members})
	}
	return converted
}

// InGroup returns " in group a" for a message, or "" for the whole cluster.
func InGroup(name string) string {
	if name == "" {
		return ""
	}
	return " in group " + name
}

// KeyNumber returns the first number in a key, or 0. Workloads number their objects from 0, and all
// keys of an object have its number, as in "s4/17" for an element of set 4. So assigning keys to
// groups by their number spreads the objects evenly, and keeps each in one group.
func KeyNumber(key string) int {
	isDigit := func(r rune) bool { return '0' <= r && r <= '9' }
	key = strings.TrimLeftFunc(key, func(r rune) bool { return !isDigit(r) })
	n, _ := strconv.Atoi(strings.TrimSuffix(key, strings.TrimLeftFunc(key, isDigit)))
	return n
}

// IsSet reports whether the key of an operation names a set, such as "s4", or "p4" for a paged set.
// The store has a key for each element, such as "s4/17".
func IsSet(key string) bool { return setKey.MatchString(key) }

var setKey = regexp.MustCompile(`^[sp]\d+$`)
