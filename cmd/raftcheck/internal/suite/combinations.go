package suite

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
)

// runs returns all runs. It resolves all names, so that a mistake shows before the first run
// starts. Combinations that a system does not support are left out and listed in skipped. drawn are
// the new seeds, over are settings that override the file.
func (s *suiteFile) runs(
	drawn []uint64, over *pflag.FlagSet,
) (all []*suiteRun, skipped []string, err error) {
	var errs []error
	reported := map[string]bool{}
	order, why := s.order()
	for i, seed := range slices.Concat(s.seeds, drawn) {
		for j, pick := range order {
			r, err := s.assemble(pick, seed, over)
			if err == nil {
				r.Number, r.Place = i+1, why[j]
				if i > 0 {
					r.Place = "as before, with another seed"
				}
				all = append(all, r)
				continue
			}
			text := err.Error()
			if reported[text] {
				continue
			}
			reported[text] = true
			if _, unfit := errors.AsType[*run.UnfitError](err); unfit {
				skipped = append(skipped, text)
			} else {
				errs = append(errs, err)
			}
		}
	}
	if len(all) == 0 && len(errs) == 0 {
		errs = append(errs, fmt.Errorf("%s: no run is left: %s", s.path, strings.Join(skipped, "; ")))
	}
	return all, skipped, errors.Join(errs...)
}

// assemble returns the run of a combination and a seed.
func (s *suiteFile) assemble(pick [3]int, seed uint64, over *pflag.FlagSet) (*suiteRun, error) {
	r, cfg := &suiteRun{}, config.Default()
	flags := settings.Flags(&cfg)
	from := settings.Places{}
	var names []string
	said := s.common
	for i, at := range pick {
		names = append(names, s.axes[i][at].name)
		said = slices.Concat(said, s.axes[i][at].settings)
	}
	r.System, r.Workload, r.FaultSet = names[0], names[1], names[2]
	r.Group, r.Seed = strings.Join(names, " "), seed
	r.Name = fmt.Sprintf("%s seed %d", r.Group, seed)
	for _, setting := range said {
		flag := settings.Lookup(flags, setting.Key)
		from[flag.Name] = setting
		if err := settings.Set(flag, setting); err != nil {
			return nil, err
		}
	}
	over.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			delete(from, f.Name)
			_ = flags.Set(f.Name, f.Value.String()) // it was parsed before
		}
	})
	cfg.Seed, cfg.SeedDrawn = seed, !slices.Contains(s.seeds, seed)
	cfg.Fake = s.fake
	settings.Derive(&cfg, flags)
	r.TimeLimit = cfg.TimeLimit
	err := cfg.Validate()
	if err == nil {
		r.spec, err = run.Resolve(s.catalog, cfg, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Group, from.Locate(err))
	}
	return r, nil
}

// order returns the combinations, the most valuable first: each next one adds as many new entries
// as possible, then as many new pairs. A suite that ends early then only misses repetitions. why
// says what each combination adds.
func (s *suiteFile) order() (all [][3]int, why []string) {
	var left [][3]int
	for a := range s.axes[0] {
		for b := range s.axes[1] {
			for c := range s.axes[2] {
				left = append(left, [3]int{a, b, c})
			}
		}
	}
	seen := map[[3]int]bool{}          // -1 matches any entry
	parts := func(p [3]int) [][3]int { // single entries, then pairs
		return [][3]int{{p[0], -1, -1}, {-1, p[1], -1}, {-1, -1, p[2]},
			{p[0], p[1], -1}, {p[0], -1, p[2]}, {-1, p[1], p[2]}}
	}
	worth := func(p [3]int) (n int) {
		for i, part := range parts(p) {
			if !seen[part] {
				n += []int{10, 10, 10, 1, 1, 1}[i]
			}
		}
		return n
	}
	for len(left) > 0 {
		best := slices.MaxFunc(left, func(a, b [3]int) int { return worth(a) - worth(b) })
		brings := ""
		for _, part := range parts(best) {
			if !seen[part] && brings == "" {
				brings = "the first with " + s.called(part)
			}
			seen[part] = true
		}
		all = append(all, best)
		why = append(why, cmp.Or(brings, "the last combinations"))
		at := slices.Index(left, best)
		left = slices.Delete(left, at, at+1)
	}
	return all, why
}

// called names one or two entries of the lists; -1 matches any entry.
func (s *suiteFile) called(p [3]int) string {
	var names []string
	for axis, at := range p {
		if at >= 0 {
			names = append(names, s.axes[axis][at].name)
		}
	}
	return strings.Join(names, " and ")
}
