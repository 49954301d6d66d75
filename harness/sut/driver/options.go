package driver

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// optionSpec holds the options that a system file declares, and the limit on the size of values,
// which may depend on options.
type optionSpec struct {
	Listed        map[string]optionValues `json:"options"`
	Options       map[string]string       `json:"-"` // the defaults, see [optionSpec.setDefaults]
	MaxValueBytes fileTemplate            `json:"max_value_bytes"`
}

// optionValues lists the values of an option, the default first. It is nil for a key without a
// value.
type optionValues []string

// FromDocument implements [yamldoc.Decoder].
func (o *optionValues) FromDocument(v yamldoc.Value) error {
	if err := v.Decode((*[]string)(o)); err != nil {
		return err
	}
	if len(*o) == 0 {
		return v.Errorf("want a default, or a list of values that starts with the default")
	}
	return nil
}

// setDefaults fills Options from Listed.
func (s *optionSpec) setDefaults() {
	s.Options = map[string]string{}
	for name, values := range s.Listed {
		s.Options[name] = ""
		if len(values) > 0 {
			s.Options[name] = values[0]
		}
	}
}

// validateOptions renders the keys that depend on options with every listed value. Otherwise an
// error would show only in the runs that happen to choose the offending value.
func (s *spec) validateOptions(errs *validationErrors) {
	errorsBefore := len(*errs)
	s.validateTemplates(errs, optionData{}, s.MaxValueBytes)
	check := func(options map[string]string) {
		_, err := s.maxValueBytes(options)
		errs.addIf(err != nil && len(*errs) == errorsBefore, s.From.At("max_value_bytes"), "%w", err)
		if _, err := s.sql().config(options); err != nil && len(*errs) == 0 {
			*errs = append(*errs, err)
		}
	}
	check(s.Options)
	secret := append(s.credentialOptions(), s.Secret...)
	for _, name := range slices.Sorted(maps.Keys(s.Listed)) {
		errs.addIf(len(s.Listed[name]) > 1 && slices.Contains(secret, name),
			s.From.At("options").At(name), "a secret option must have exactly one value, because runs "+
				"do not record it")
		options := maps.Clone(s.Options)
		for _, value := range s.Listed[name] {
			options[name] = value
			check(options)
		}
	}
}

// OptionValues implements [sut.Tunable].
func (s *System) OptionValues() map[string][]string {
	all := map[string][]string{}
	for name, values := range s.spec.Listed {
		if len(values) > 1 {
			all[name] = values
		}
	}
	return all
}

// MaxValueBytes implements [sut.Sized].
func (s *System) MaxValueBytes() int {
	n, _ := s.spec.maxValueBytes(s.options) // New has checked it
	return n
}

func (s *spec) maxValueBytes(options map[string]string) (int, error) {
	rendered, err := s.MaxValueBytes.render(optionData{options})
	if err != nil || rendered == "" {
		return 0, err
	}
	n, err := strconv.Atoi(rendered)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%q: want a number of bytes, such as 1048576", rendered)
	}
	return n, nil
}
