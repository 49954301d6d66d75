package driver

import (
	"maps"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// variantSpec holds the keys of a system file that list other option sets for "raftcheck explore"
// to try, and the faults to leave out.
type variantSpec struct {
	Variants []struct {
		From    yamldoc.Value
		Options map[string]string `json:"options"`
		Nodes   int               `json:"nodes"` // 0 for any number
	} `json:"variants"`
	// Without names the faults under which the store does not keep its promises; see
	// [sut.Conditional].
	Without []fileTemplate `json:"without"`
}

func (s *spec) validateVariants(errs *validationErrors) {
	for _, v := range s.Variants {
		errs.addIf(len(v.Options) == 0, v.From, "want the options of the variant")
		errs.addIf(v.Nodes < 0, v.From.At("nodes"), "want a positive number")
		if err := s.checkOptions(v.Options); err != nil {
			errs.addIf(true, v.From.At("options"), "%w", err)
		}
	}
	for _, t := range s.Without {
		err := t.checkNames(optionData{}, s.Options)
		if err == nil {
			_, err = t.render(optionData{s.Options})
		}
		errs.addIf(err != nil, t.from, "%w", err)
	}
}

// optionData is the template data for keys that concern the whole cluster.
type optionData struct{ Options map[string]string }

// Without implements [sut.Conditional].
func (s *System) Without() []string { return s.spec.excludedFaults(s.options) }

// excludedFaults returns the names of the faults to leave out with the given options.
func (s *spec) excludedFaults(options map[string]string) []string {
	faults := s.faultsNeedingSet()
	if s.Compose != nil { // a service name would still resolve to the node's old address
		faults = append(faults, faultname.StartElsewhere)
	}
	for _, t := range s.Without {
		// The file was checked with its default options. A template that fails names no fault.
		if name, _ := t.render(optionData{options}); name != "" {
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
			Without: s.spec.excludedFaults(options), Nodes: v.Nodes})
	}
	return all
}
