package sysfile

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// optionSpec holds the options that a system file declares, and the limit on the size of values,
// which may depend on options.
type optionSpec struct {
	Listed        map[string]optionValues `json:"options"`
	Options       map[string]string       `json:"-"` // the defaults, see [optionSpec.setDefaults]
	MaxValueBytes tmpl.Text               `json:"max_value_bytes"`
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
func (s *Spec) validateOptions(errs *Errors) {
	errorsBefore := len(*errs)
	s.validateTemplates(errs, tmpl.OptionData{}, s.MaxValueBytes)
	check := func(options map[string]string) {
		_, err := s.ValueLimit(options)
		errs.AddIf(err != nil && len(*errs) == errorsBefore, s.From.At("max_value_bytes"), "%w", err)
		if _, err := s.SQL().Config(options); err != nil && len(*errs) == 0 {
			*errs = append(*errs, err)
		}
	}
	check(s.Options)
	for _, name := range slices.Sorted(maps.Keys(s.Listed)) {
		isSecret := s.DeclaresSecret(name) || slices.ContainsFunc(s.Listed[name], secret.IsSource)
		errs.AddIf(len(s.Listed[name]) > 1 && isSecret,
			s.From.At("options").At(name), "a secret option must have exactly one value, because runs "+
				"do not record it")
		options := maps.Clone(s.Options)
		for _, value := range s.Listed[name] {
			options[name] = value
			check(options)
		}
	}
}

// ValueLimit returns max_value_bytes for the given options, or 0 if there is no limit.
func (s *Spec) ValueLimit(options map[string]string) (int, error) {
	rendered, err := s.MaxValueBytes.Render(tmpl.OptionData{Options: options})
	if err != nil || rendered == "" {
		return 0, err
	}
	n, err := strconv.Atoi(rendered)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%q: want a number of bytes, such as 1048576", rendered)
	}
	return n, nil
}

// Offers reports whether the file itself has a value for an option.
func (s *Spec) Offers(option, value string) bool {
	for _, v := range s.Variants {
		if v.Options[option] == value {
			return true
		}
	}
	return s.Quick[option] == value || slices.Contains(s.Listed[option], value)
}

// CheckOptions returns an error if the system does not have one of the options.
func (s *Spec) CheckOptions(options map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if _, known := s.Options[name]; !known {
			return fmt.Errorf("the system %s has no option %q%s", s.Name, name,
				phrase.Suggest(name, slices.Sorted(maps.Keys(s.Options))))
		}
	}
	return nil
}
