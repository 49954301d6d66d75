package night

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// testedInputs returns the builds and files that the run tested, for comparison across nights. A
// build without a digest is identified by its revision or version.
func (r *Run) testedInputs() (all []runfacts.Input) {
	if r.Attached { // the cluster may have been redeployed before any run
		return nil
	}
	for _, in := range r.Inputs {
		in.Group = ""
		if in.Digest != "" {
			all = append(all, in)
		}
	}
	for i, kind := range []runfacts.Kind{runfacts.Build, runfacts.Upgrade}[:min(len(r.Builds), 2)] {
		b := r.Builds[i]
		if id := cmp.Or(b.Digest, b.Revision, b.Version); id != "" &&
			!slices.ContainsFunc(all, func(in runfacts.Input) bool { return in.Kind == kind }) {
			all = append(all, runfacts.Input{Kind: kind, Digest: id})
		}
	}
	return all
}

// inputSet holds the digests of inputs, and of their sources, by kind.
type inputSet map[runfacts.Kind]map[string]bool

func newInputSet(all []runfacts.Input) inputSet {
	set := inputSet{}
	for _, in := range all {
		set.add(in)
	}
	return set
}

// add adds an input, and reports whether it is new.
func (set inputSet) add(in runfacts.Input) bool {
	if set[in.Kind] == nil {
		set[in.Kind] = map[string]bool{}
	}
	ids, sources := set[in.Kind], cmp.Or(in.Sources, in.Digest)
	isNew := !ids[in.Digest] || !ids[sources]
	ids[in.Digest], ids[sources] = true, true
	return isNew
}

// covers reports whether a run with these inputs is known to have tested nothing new. It ignores
// the inputs whose kind is not in the set. At least one input must remain, and the set must contain
// all that remain.
func (set inputSet) covers(inputs []runfacts.Input) (same bool) {
	for _, in := range inputs {
		if ids := set[in.Kind]; ids != nil {
			if same = ids[in.Digest] || ids[in.Sources]; !same {
				break
			}
		}
	}
	return same
}
