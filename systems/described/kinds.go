package described

import (
	"errors"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

var (
	_ sut.Heterogeneous = (*System)(nil)
	_ sut.Sharded       = (*System)(nil)
)

// Kinds implements [sut.Heterogeneous].
func (s *System) Kinds() (all []sut.Kind) {
	for i, k := range s.spec.Kinds {
		kind := sut.Kind{Name: k.Name, Count: s.layout.counts[i], Votes: k.IsVoter(),
			Serves: k.ServesClients(),
			Source: sut.Source{
				Image: k.Image, Binary: s.layout.resolvePath(k.Binary),
				Dockerfile: s.layout.resolvePath(k.Dockerfile)}}
		if k.Needed != nil {
			kind.Needed = *k.Needed
		} else if !kind.Votes && !kind.Serves {
			kind.Needed = max(kind.Count, 0)
		} else if !kind.Votes && s.Promises().NeedsStandby &&
			(s.spec.IncludesPrimary(k) || s.spec.QueriesAccess(k)) {
			kind.Needed = min(kind.Count, 2) // the primary and its standby
		}
		all = append(all, kind)
	}
	return all
}

// Sharded implements [sut.Sharded].
func (s *System) Sharded() bool { return s.spec.IsSharded() }

// checkNodes checks everything that depends on the number of nodes: the kinds, the lists with a
// value for each node, and the commands.
func (s *System) checkNodes() error {
	withPosition := func(i int, key string, err error) error {
		if key == "" {
			return s.spec.Kinds[i].From.Wrong(err)
		}
		return s.spec.Kinds[i].From.At(key).Wrong(err)
	}
	errs := sysfile.Errors{capability.CheckKinds(s.Kinds(), withPosition)}
	for i, k := range s.spec.AllKinds() {
		each := "each of the " + strconv.Itoa(s.layout.counts[i]) + " nodes"
		if s.layout.counts[i] == 0 {
			each = "each service in compose.nodes"
		}
		errs.AddIf(len(k.Ports) > 1 && len(k.Ports) != s.layout.counts[i], k.From.At("port"),
			"want one port, or one for %s", each)
		errs.AddIf(len(k.Node.Data) > 1 && len(k.Node.Data) != s.layout.counts[i],
			k.From.At("node").At("data"), "want one path, or one for %s", each)
	}
	for _, r := range s.spec.AllRequests() {
		errs.AddIf(len(r.Ports) > 1 && !slices.Contains(s.layout.counts, len(r.Ports)), r.From.At("port"),
			"want one port, or one for each node, as for the port of the file")
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	all := s.layout.placeholderNodes(0)
	for _, n := range all {
		if _, err := s.layout.command(n, all); err != nil {
			return err
		}
	}
	return s.layout.checkJoining()
}
