package sysfile

import (
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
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
	Without []tmpl.Text `json:"without"`
}

func (s *Spec) validateVariants(errs *Errors) {
	for _, v := range s.Variants {
		errs.AddIf(len(v.Options) == 0, v.From, "want the options of the variant")
		errs.AddIf(v.Nodes < 0, v.From.At("nodes"), "want a positive number")
		if err := s.CheckOptions(v.Options); err != nil {
			errs.AddIf(true, v.From.At("options"), "%w", err)
		}
	}
	for _, t := range s.Without {
		err := t.CheckNames(tmpl.OptionData{}, s.Options)
		if err == nil {
			_, err = t.Render(tmpl.OptionData{Options: s.Options})
		}
		errs.AddIf(err != nil, t.From, "%w", err)
	}
}

// ExcludedFaults returns the names of the faults to leave out with the given options.
func (s *Spec) ExcludedFaults(options map[string]string) []string {
	faults := s.faultsNeedingSet()
	if s.Compose != nil { // a service name would still resolve to the node's old address
		faults = append(faults, faultname.StartElsewhere)
	}
	for _, t := range s.Without {
		// The file was checked with its default options. A template that fails names no fault.
		if name, _ := t.Render(tmpl.OptionData{Options: options}); name != "" {
			faults = append(faults, name)
		}
	}
	return faults
}
