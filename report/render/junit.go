package render

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/triage/failure"
)

// Elements of JUnit XML. There is no standard; these are the parts that all CI servers understand.
type (
	JUnitSuites struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   JUnitSuite `xml:"testsuite"`
	}
	JUnitSuite struct {
		Name       string      `xml:"name,attr"`
		Tests      int         `xml:"tests,attr"`
		Failures   int         `xml:"failures,attr"`
		Errors     int         `xml:"errors,attr"`
		Skipped    int         `xml:"skipped,attr"`
		Time       string      `xml:"time,attr"`
		Timestamp  string      `xml:"timestamp,attr,omitempty"`
		Properties []Fact      `xml:"properties>property,omitempty"`
		Cases      []JUnitCase `xml:"testcase"`
	}
	JUnitCase struct {
		Class      string           `xml:"classname,attr"`
		Name       string           `xml:"name,attr"`
		Time       string           `xml:"time,attr"`
		Properties *JUnitProperties `xml:"properties"`
		Failure    *junitOutcome    `xml:"failure"`
		Error      *junitOutcome    `xml:"error"`
		Skipped    *junitOutcome    `xml:"skipped"`
		Out        string           `xml:"system-out,omitempty"`
	}
	JUnitProperties struct {
		All []Fact `xml:"property"`
	}
	junitOutcome struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr,omitempty"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes a document of JUnit XML with the single suite s.
func WriteJUnit(w io.Writer, s JUnitSuite) error {
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	enc := xml.NewEncoder(w)
	enc.Indent("", "  ")
	if err := enc.Encode(JUnitSuites{Suite: s}); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// Add adds a case. Some servers show only one of several cases with the same class and name, so
// duplicates get a number.
func (s *JUnitSuite) Add(c JUnitCase) {
	c.Time = cmp.Or(c.Time, "0.000")
	name, number := c.Name, 1
	for slices.ContainsFunc(s.Cases, func(o JUnitCase) bool {
		return o.Class == c.Class && o.Name == c.Name
	}) {
		number++
		c.Name = fmt.Sprintf("%s, %d", name, number)
	}
	s.Tests++
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// NewCase returns the test case for an outcome. [failure.Valid] passes, [failure.Invalid] fails,
// [failure.Known] is skipped, and every other outcome is an error. kind is the type attribute.
//
// Some CI servers show only the message attribute and others only the body, so message goes into
// both. details is appended to the body.
func NewCase(class, name string, o failure.Outcome, kind, message, details string) JUnitCase {
	c, message := JUnitCase{Class: class, Name: name}, cmp.Or(message, kind)
	out := &junitOutcome{Message: message, Type: kind, Text: message + details}
	switch o {
	case failure.Valid:
	case failure.Invalid:
		c.Failure = out
	case failure.Known:
		c.Skipped = out
	default:
		c.Error = out
	}
	return c
}

// TextCase is like [NewCase], but a passing case also shows text, as its standard output.
func TextCase(class, name string, o failure.Outcome, kind, text string) JUnitCase {
	c := NewCase(class, name, o, kind, text, "")
	if o == failure.Valid {
		c.Out = text
	}
	return c
}

// Case is a result for [WriteCases].
type Case struct {
	Name    string
	Outcome failure.Outcome
	// Text describes the result.
	Text string
}

// WriteCases writes results other than runs and suites as JUnit XML. Outcomes other than valid and
// invalid are errors.
func WriteCases(w io.Writer, name string, cases []Case) error {
	s := JUnitSuite{Name: name, Time: Seconds(0)}
	for _, c := range cases {
		s.Add(TextCase(strings.ReplaceAll(name, " ", "."), c.Name, c.Outcome, c.Outcome.String(),
			c.Text))
	}
	return WriteJUnit(w, s)
}
