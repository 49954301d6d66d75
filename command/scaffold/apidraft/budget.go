package apidraft

import "fmt"

const (
	// maxValues bounds the work of a draft. References and aliases let a few lines stand for any
	// number of values, so each value counts whenever it is copied or visited.
	maxValues = 20_000_000
	// A text counts as one more value for each valueBytes, and a part of a request as partValues.
	valueBytes, partValues = 16, 8
)

// budget counts the values of a draft. The zero value is unspent.
type budget struct{ spent int }

// spend counts some values, and reports whether the budget covers them. If it does not, the caller
// returns any result at once, and its caller finds out with [budget.check].
func (b *budget) spend(values int) bool {
	b.spent += values
	return b.spent <= maxValues
}

// fieldsOf returns the fields of s for a visit, or nil if the budget does not cover them.
func (b *budget) fieldsOf(s *shape) []field {
	for _, f := range s.flat(b).fields {
		if !b.spend(partValues + len(f.name)/4) { // splitting a name into words is slow
			return nil
		}
	}
	return s.fields
}

// check returns an error if the budget is spent. place is the part that was expanded last.
func (b *budget) check(place string) error {
	if b.spent <= maxValues {
		return nil
	}
	return fmt.Errorf("%s: the description is too large once its references and aliases are "+
		"expanded; remove this part from a copy of the file, or write the section \"api\" by hand", place)
}
