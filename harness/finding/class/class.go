// Package class names the classes of findings that the built-in checkers report.
//
// The text of a class is stored in reports, nights and lists of known issues, so it must not
// change. If a finding gets another class, package triage/former gets the old class.
package class

// Class is the kind of a finding. It labels the finding and is not part of the proof. The set is
// open: users' checkers have classes of their own, so exported fields hold a class as a string.
type Class string

// Lost is a class that only users' checkers and known issues have. It means a lost update.
const Lost Class = "lost"

// Logged returns the class of the log lines that match a system's own alarm pattern.
func Logged(pattern string) Class { return Class("logged " + pattern) }

// NamesUntested reports whether a finding of the class names a function or a fault that the run
// did not test.
func (c Class) NamesUntested() bool { return c == FunctionNotTested || c == FaultNotTested }

// Names returns the classes as strings.
func Names(classes ...Class) []string {
	names := make([]string, len(classes))
	for i, c := range classes {
		names[i] = string(c)
	}
	return names
}

// IsNeverStored reports whether the class is about a read of something that no state of a correct
// store has, however old: a value that was not written, was rejected, or is in a list twice.
func (c Class) IsNeverStored() bool {
	return c == Phantom || c == FutureRead || c == G1a || c == Duplicate || c == Duplicated
}
