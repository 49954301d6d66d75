package ledger

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Inputs are the builds and files that runs have tested. They are empty if these are not known, as
// for a running cluster.
type Inputs []runfacts.Input

// InputsOf returns the inputs of a run. builds stand in for inputs that were not recorded, and one
// without a digest is identified by its revision or version.
func InputsOf(builds []history.Build, recorded ...runfacts.Input) (all Inputs) {
	for _, in := range recorded {
		if in.Group = ""; in.Digest != "" {
			all = append(all, in)
		}
	}
	for i, kind := range []runfacts.Kind{runfacts.Build, runfacts.Upgrade}[:min(len(builds), 2)] {
		b := builds[i]
		if id := cmp.Or(b.Digest, b.Revision, b.Version); id != "" && !all.hasKind(kind) {
			all = append(all, runfacts.Input{Kind: kind, Digest: id, Sources: b.Content})
		}
	}
	return all
}

// Same reports whether two inputs have the same content. Two images are the same if they were built
// from the same files.
func Same(a, b runfacts.Input) bool {
	return a.Kind == b.Kind && (a.Digest == b.Digest || a.Sources != "" && a.Sources == b.Sources)
}

func (all Inputs) hasKind(kind runfacts.Kind) bool {
	return slices.ContainsFunc(all, func(in runfacts.Input) bool { return in.Kind == kind })
}

// include reports whether a run is known to have tested nothing new. It ignores the kinds that all
// lacks, but at least one must remain.
func (all Inputs) include(run Inputs) (found bool) {
	for _, in := range run {
		if all.hasKind(in.Kind) {
			found = slices.ContainsFunc(all, func(o runfacts.Input) bool { return Same(in, o) })
			if !found {
				break
			}
		}
	}
	return found
}

// IncludeBuild reports whether a run is known to have tested no new build, whatever its setup.
func (all Inputs) IncludeBuild(run Inputs) bool {
	isSetup := func(in runfacts.Input) bool {
		return in.Kind == runfacts.SystemFile || in.Kind == runfacts.Client || in.Kind == runfacts.Setup
	}
	return all.include(run) || all.include(slices.DeleteFunc(slices.Clone(run), isSetup))
}

// key returns the key of a run's inputs in [Record.Rates].
func (all Inputs) key() string {
	h := sha256.New()
	for _, in := range all {
		fmt.Fprintln(h, in.Kind, cmp.Or(in.Sources, in.Digest))
	}
	return fmt.Sprintf("%.6x", h.Sum(nil))
}
