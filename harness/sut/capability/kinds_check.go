package capability

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// maxNodesPerKind is the largest number of nodes of one kind.
const maxNodesPerKind = 32

// kindName matches the names that can be part of a target, as in kill:target=one-gateway.
var kindName = regexp.MustCompile(`^[a-z][a-z0-9_-]*$`)

// CheckKinds validates a system's kinds of node, and returns all errors joined. It calls locate to
// add a position to each error, given the index of the kind and the offending key of the system
// file, which may be empty.
func CheckKinds(kinds []sut.Kind, locate func(index int, key string, err error) error) error {
	var errs []error
	serves := slices.ContainsFunc(kinds, func(k sut.Kind) bool { return k.Serves })
	for i, k := range kinds {
		add := func(bad bool, key, format string, args ...any) {
			if bad {
				errs = append(errs, locate(i, key, fmt.Errorf(format, args...)))
			}
		}
		add(!kindName.MatchString(k.Name), "name",
			"%q: want a name such as gateway: lower-case letters, digits, - and _, starting with a "+
				"letter", k.Name)
		add(slices.ContainsFunc(kinds[:i], func(o sut.Kind) bool { return o.Name == k.Name }), "name",
			"two kinds have the name %q", k.Name)
		add(k.Count < 1 || k.Count > maxNodesPerKind, "count", "want a count of 1 to %d nodes",
			maxNodesPerKind)
		add(k.Needed < 0 || k.Needed > k.Count && k.Count > 0, "needed",
			"%d nodes are needed, but this kind of node has a count of %d", k.Needed, k.Count)
		votesAfterNonVoter := i > 0 && k.Votes && kinds[0].Votes && !kinds[i-1].Votes
		add(i == 0 && !k.Votes || votesAfterNonVoter, "votes",
			"the list must begin with the kinds that vote")
		add(i == 0 && !serves, "serves", "at least one kind must serve clients")
		builds := slices.DeleteFunc([]string{k.Source.Image, k.Source.Binary, k.Source.Dockerfile},
			func(name string) bool { return name == "" })
		add(len(builds) > 1, "", "image, binary, dockerfile: set at most one of them")
		add(i == 0 && len(builds) > 0, "", "the first kind runs the build under test: "+
			"move its image, binary or dockerfile to the top level of the system file")
	}
	return errors.Join(errs...)
}
