package suite

import (
	"errors"
	"fmt"
)

// Shard is a part of a suite, such as 1/4. The zero value is the whole suite.
type Shard struct{ part, of int }

// String implements pflag.Value.
func (s *Shard) String() string {
	if s.of == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.part, s.of)
}

// Type implements pflag.Value.
func (s *Shard) Type() string { return "I/N" }

// Set implements pflag.Value.
func (s *Shard) Set(text string) error {
	var rest string
	n, _ := fmt.Sscanf(text, "%d/%d%s", &s.part, &s.of, &rest)
	if n != 2 || s.part < 1 || s.part > s.of {
		return errors.New("want a part and the number of parts, such as 1/4")
	}
	return nil
}

// pick returns the runs of a part: every N-th, so that each part gets valuable ones.
func (s Shard) pick(all []*suiteRun) (mine []*suiteRun) {
	if s.of == 0 {
		return all
	}
	for i, r := range all {
		if i%s.of == s.part-1 {
			mine = append(mine, r)
		}
	}
	return mine
}
