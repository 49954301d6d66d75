package described

import (
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// traits holds what follows from a file and its options, and takes time to work out. Planning a run
// asks for a system's capabilities thousands of times. Callers share the slices and the map.
type traits struct {
	optionValues   map[string][]string
	excludedFaults []string
	missingIndexes []string
	maxValueBytes  int
	leaderless     bool
	rolesByAccess  bool
	keysByFeature  sync.Map // filled by [System.KeysFor]
}

func newTraits(spec *sysfile.Spec, options map[string]string) (*traits, error) {
	maxValueBytes, err := spec.ValueLimit(options)
	if err != nil {
		return nil, spec.From.At("max_value_bytes").Wrong(err)
	}
	t := &traits{optionValues: map[string][]string{}, maxValueBytes: maxValueBytes,
		excludedFaults: slices.Clip(spec.ExcludedFaults(options)),
		missingIndexes: missingIndexes(spec), leaderless: spec.Leaderless(),
		rolesByAccess: slices.ContainsFunc(spec.AllKinds(), spec.RoleFromAccess)}
	for name, values := range spec.Listed {
		if len(values) > 1 {
			t.optionValues[name] = values
		}
	}
	return t, nil
}

// KeysFor implements [sut.Described].
func (s *System) KeysFor(f sut.Feature) string {
	keys, known := s.traits.keysByFeature.Load(f)
	if !known {
		keys = s.spec.KeysFor(f)
		s.traits.keysByFeature.Store(f, keys)
	}
	return keys.(string)
}

// missingIndexes returns "applied", "commit" or both, if no status in the file has that key.
func missingIndexes(spec *sysfile.Spec) (keys []string) {
	var applied, commit bool
	for _, k := range spec.AllKinds() {
		if spec.StatusFromProgram(k) {
			return nil // the program may report both
		}
		applied = applied || k.Status != nil && k.Status.Applied.Template != nil
		commit = commit || k.Status != nil && k.Status.Commit.Template != nil
	}
	if !applied {
		keys = append(keys, "applied")
	}
	if !commit {
		keys = append(keys, "commit")
	}
	return keys
}
