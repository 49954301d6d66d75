package driver

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/internal/files/document"
)

// optionSpec holds the options of a file, and the limit that depends on them.
type optionSpec struct {
	Listed        map[string]optionValues `json:"options"`
	Options       map[string]string       `json:"-"` // the defaults, see [optionSpec.setDefaults]
	MaxValueBytes text                    `json:"max_value_bytes"`
}

// optionValues lists the values of an option, the default first. It is nil for a key without a
// value.
type optionValues []string

// FromDocument implements [document.Decoder].
func (o *optionValues) FromDocument(v document.Value) error {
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
		if s.Options[name] = ""; len(values) > 0 {
			s.Options[name] = values[0]
		}
	}
}

// validateOptions checks the keys that depend on options with each listed value, so that a mistake
// does not show only in some runs of a search.
func (s *spec) validateOptions(wrong *mistakes) {
	before := len(*wrong)
	s.validateTemplates(wrong, optionsOnly{}, s.MaxValueBytes)
	check := func(options map[string]string) {
		_, err := s.maxValueBytes(options)
		wrong.add(err != nil && len(*wrong) == before, s.From.At("max_value_bytes"), "%w", err)
		if _, err := s.sql().config(options); err != nil && len(*wrong) == 0 {
			*wrong = append(*wrong, err)
		}
	}
	check(s.Options)
	secret := append(s.credentials(), s.Secret...)
	for _, name := range slices.Sorted(maps.Keys(s.Listed)) {
		wrong.add(len(s.Listed[name]) > 1 && slices.Contains(secret, name),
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
	filled, err := s.MaxValueBytes.fill(optionsOnly{options})
	if err != nil || filled == "" {
		return 0, err
	}
	n, err := strconv.Atoi(filled)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%q: want a number of bytes, such as 1048576", filled)
	}
	return n, nil
}
