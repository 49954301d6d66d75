package render

import "slices"

// Fact is a labelled value, which is also a property in JUnit XML. The struct has no name of
// its own, so that go vet accepts lists of facts such as {{"seed", "7"}} in other packages.
type Fact = struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

// WithValues leaves out facts without a value.
func WithValues(all []Fact) []Fact {
	return slices.DeleteFunc(all, func(f Fact) bool { return f.Value == "" })
}
