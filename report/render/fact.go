package render

import "slices"

// Fact is a labelled value in a report. In JUnit XML it becomes a property element.
//
// Fact is an alias of an unnamed struct because go vet would otherwise reject unkeyed literals such
// as {"seed", "7"} in other packages.
type Fact = struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

// OmitEmpty removes the facts whose value is empty. It modifies the slice in place.
func OmitEmpty(all []Fact) []Fact {
	return slices.DeleteFunc(all, func(f Fact) bool { return f.Value == "" })
}
