package driver

import (
	"maps"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/files/document"
)

// variantSpec holds the keys of a file that say which other options a search should try, and what
// the store promises with its options.
type variantSpec struct {
	Variants []struct {
		From    document.Value
		Options map[string]string `json:"options"`
		Nodes   int               `json:"nodes"` // 0 for any number
	} `json:"variants"`
	// Without gives the names of faults under which the store promises less.
	Without []text `json:"without"`
}

func (s *spec) validateVariants(wrong *mistakes) {
	for _, v := range s.Variants {
		wrong.add(len(v.Options) == 0, v.From, "want the options of the variant")
		wrong.add(v.Nodes < 0, v.From.At("nodes"), "want a positive number")
		if err := s.checkOptions(v.Options); err != nil {
			wrong.add(true, v.From.At("options"), "%w", err)
		}
	}
	for _, t := range s.Without {
		err := t.checkNames(optionsOnly{}, s.Options)
		if err == nil {
			_, err = t.fill(optionsOnly{s.Options})
		}
		wrong.add(err != nil, t.from, "%w", err)
	}
}

// optionsOnly is the template data for keys that concern the whole cluster.
type optionsOnly struct{ Options map[string]string }

// Without implements [sut.Conditional].
func (s *System) Without() []string { return s.spec.without(s.options) }

func (s *spec) without(options map[string]string) []string {
	faults := s.withoutSet()
	if s.Compose != nil { // the names of the services would not follow a node to another address
		faults = append(faults, faultname.StartElsewhere)
	}
	for _, t := range s.Without {
		// The file was checked with its default options. A template that fails names no fault.
		if name, _ := t.fill(optionsOnly{options}); name != "" {
			faults = append(faults, name)
		}
	}
	return faults
}

// Variants implements [sut.Varied]. A variant has only the options that it changes, so that it
// never holds the value of a secret option.
func (s *System) Variants() (all []sut.Variant) {
	for _, v := range s.spec.Variants {
		options := maps.Clone(s.options)
		maps.Copy(options, v.Options)
		quick := maps.Clone(s.spec.Quick)
		if quick != nil {
			maps.Copy(quick, v.Options)
		}
		all = append(all, sut.Variant{Options: v.Options, Quick: quick,
			Without: s.spec.without(options), Nodes: v.Nodes})
	}
	return all
}
