package explore

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run"
)

// Options randomly chooses the options of a system: a variant in half of the runs, the quick
// options in half of the runs, and a value for each option that has a list. These choices are
// independent. The zero value chooses nothing. A copy is not affected by what the original
// learns later.
type Options struct {
	base     map[string]string   // the options that all runs share
	lists    map[string][]string // see [sut.Tunable]
	quick    map[string]string   // the options that shorten the store's timeouts
	variants []sut.Variant       // sets of options that work only together
	// startResults is true for the values with which nodes have started, and false for the values that
	// are blamed for a failed start. The map is replaced and never changed, since copies of Options
	// share it.
	startResults map[optionValue]bool
}

type optionValue struct{ name, value string }

// chosenOptions are the options of one run.
type chosenOptions struct {
	values map[string]string // for Config.SystemOptions; an option that is missing has its default
	quick  bool              // they include the options for short timeouts
	nodes  int               // the size of the cluster; 0 for any
}

// OptionsOf returns the options that can be chosen for the system of spec. The options in given
// keep the values that they have in spec. A variant or a set of quick options that would change one
// of them is left out as a whole, since its other values may not work alone.
func OptionsOf(spec run.Spec, given map[string]string) Options {
	c := spec.Capabilities
	o := Options{base: spec.Config.SystemOptions, lists: map[string][]string{}}
	for name, values := range c.OptionValues {
		if _, fixed := given[name]; !fixed && len(values) > 1 {
			o.lists[name] = values
		}
	}
	keepsGiven := func(values map[string]string) bool {
		for name := range given {
			if value, has := values[name]; has && value != o.base[name] {
				return false
			}
		}
		return true
	}
	if keepsGiven(c.QuickOptions) {
		o.quick = c.QuickOptions
	}
	for _, v := range c.Variants() {
		if !keepsGiven(v.Quick) {
			v.Quick = nil
		}
		if keepsGiven(v.Options) {
			o.variants = append(o.variants, v)
		}
	}
	return o
}

// choose returns the options of a run. If several choices set the same option, the variant comes
// first, then a listed value other than the default, and then the quick value.
func (o Options) choose(rng *rand.Rand) chosenOptions {
	v := sut.Variant{Quick: o.quick}
	if len(o.variants) > 0 && rng.IntN(2) == 0 {
		if chosen := o.variants[rng.IntN(len(o.variants))]; o.allows(chosen.Options) {
			v = chosen
		}
	}
	options := chosenOptions{values: withOptions(o.base, v.Options), nodes: v.Nodes}
	// Some bugs show only with the default timeouts.
	if len(v.Quick) > 0 && rng.IntN(2) == 0 && o.allows(v.Quick) {
		options.values, options.quick = withOptions(options.values, v.Quick), true
	}
	for _, name := range slices.Sorted(maps.Keys(o.lists)) {
		list := o.lists[name]
		option := map[string]string{name: list[rng.IntN(len(list))]}
		if _, set := v.Options[name]; !set && option[name] != list[0] && o.allows(option) {
			options.values = withOptions(options.values, option)
		}
	}
	return options
}

// singleChanges returns the base options, and then the base options with one change each: the quick
// options, a variant, or a listed value. It leaves out changes that are blamed for a failed start.
func (o Options) singleChanges() []map[string]string {
	changes := []map[string]string{nil, o.quick}
	for _, v := range o.variants {
		changes = append(changes, v.Options)
	}
	for _, name := range slices.Sorted(maps.Keys(o.lists)) {
		for _, value := range o.lists[name] {
			if value != o.lists[name][0] {
				changes = append(changes, map[string]string{name: value})
			}
		}
	}
	var all []map[string]string
	for _, change := range changes {
		values := withOptions(o.base, change)
		same := func(other map[string]string) bool { return maps.Equal(values, other) }
		if o.allows(change) && !slices.ContainsFunc(all, same) {
			all = append(all, values)
		}
	}
	return all
}

// recordStart records that nodes started with these values, which clears them of any earlier blame.
func (o *Options) recordStart(values map[string]string) { o.record(values, true) }

// blameForFailedStart records that nodes did not start with these values: the build under test may
// not know one of them. It blames the values with which nodes have never started, so that they are
// not chosen again, and reports whether there is any such value.
func (o *Options) blameForFailedStart(values map[string]string) bool {
	return o.record(values, false)
}

// record saves the outcome of a start for the random values with which nodes have never started,
// and reports whether there are any.
func (o *Options) record(values map[string]string, started bool) (found bool) {
	starts := map[optionValue]bool{}
	maps.Copy(starts, o.startResults)
	for name, value := range values {
		base, shared := o.base[name]
		if v := (optionValue{name, value}); !starts[v] && (!shared || value != base) {
			starts[v], found = started, true
		}
	}
	o.startResults = starts
	return found
}

// allows reports whether none of the values is blamed for a failed start.
func (o Options) allows(values map[string]string) bool {
	for name, value := range values {
		if starts, known := o.startResults[optionValue{name, value}]; known && !starts {
			return false
		}
	}
	return true
}

// withOptions returns a copy of options with some changes.
func withOptions(options, changes map[string]string) map[string]string {
	if len(changes) == 0 {
		return maps.Clone(options)
	}
	all := map[string]string{}
	maps.Copy(all, options)
	maps.Copy(all, changes)
	return all
}
