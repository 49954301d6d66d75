package report

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
)

// Elements of JUnit XML. There is no standard; these are the parts that all build servers
// understand.
type (
	junitSuites struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name       string      `xml:"name,attr"`
		Tests      int         `xml:"tests,attr"`
		Failures   int         `xml:"failures,attr"`
		Errors     int         `xml:"errors,attr"`
		Skipped    int         `xml:"skipped,attr"`
		Time       string      `xml:"time,attr"`
		Timestamp  string      `xml:"timestamp,attr,omitempty"`
		Properties []fact      `xml:"properties>property,omitempty"`
		Cases      []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class      string           `xml:"classname,attr"`
		Name       string           `xml:"name,attr"`
		Time       string           `xml:"time,attr"`
		Properties *junitProperties `xml:"properties"`
		Failure    *junitOutcome    `xml:"failure"`
		Error      *junitOutcome    `xml:"error"`
		Skipped    *junitOutcome    `xml:"skipped"`
		Out        string           `xml:"system-out,omitempty"`
	}
	junitProperties struct {
		All []fact `xml:"property"`
	}
	junitOutcome struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr,omitempty"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes the property table for a build server, with one test case for each promise.
// Unknown results and failures of the harness are errors, never passes. The last case is the
// overall verdict, so that a run without any row cannot look successful either.
//
// The class of the cases is the same each night, and another one for other settings: one job may
// make several runs.
func (r *Report) WriteJUnit(w io.Writer) error {
	s := junitSuite{
		Name: "raftcheck." + cmp.Or(r.Run.Workload, "run") + prefixed(".", r.Run.System) +
			prefixed(".", r.Run.Test), Time: clock(r.Figures.measuredDuration()),
		Properties: withValues([]fact{
			{"seed", fmt.Sprint(r.Run.Seed)}, {"run", r.Run.ID}, {"system", r.Run.System},
			{"faults", strings.Join(r.Run.Faults, ",")}, {"image", r.Run.Image}, {"repeat", r.Run.Repeat},
		}),
	}
	if !r.Run.Started.IsZero() {
		s.Timestamp = r.Run.Started.UTC().Format("2006-01-02T15:04:05")
	}
	for _, res := range r.Properties {
		outcome, kind := Outcome(res.Validity.String()), res.Validity.String()
		if res.Validity == check.NotObservable {
			outcome = RunKnown
		}
		found := "\n"
		for _, f := range res.Findings {
			found += f.Headline() + ": " + f.Text + "\n"
		}
		c := newCase(s.Name, cmp.Or(res.Property, res.Checker), outcome, kind, res.Reason, found)
		c.Out = res.Summary
		s.add(c)
	}
	o := r.outcome()
	c := newCase(s.Name, "verdict", o, string(o), r.Why, "")
	if o == RunFailed {
		c = newCase(s.Name, "verdict", o, "harness", r.Failure, "")
	}
	c.Out = r.Run.Repeat
	s.add(c)
	return writeJUnit(w, s)
}

func writeJUnit(w io.Writer, s junitSuite) error {
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	enc := xml.NewEncoder(w)
	enc.Indent("", "  ")
	if err := enc.Encode(junitSuites{Suite: s}); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// add adds a case. Some servers show only one of several cases with the same class and name, so the
// others get a number.
func (s *junitSuite) add(c junitCase) {
	c.Time = cmp.Or(c.Time, "0.000")
	name, same := c.Name, 1
	for slices.ContainsFunc(s.Cases, func(o junitCase) bool {
		return o.Class == c.Class && o.Name == c.Name
	}) {
		same++
		c.Name = fmt.Sprintf("%s, %d", name, same)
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

// newCase returns a case with its outcome. Only invalid is a failure, and only known issues and
// what cannot be told are skipped; everything else is an error, never a pass. Some servers show
// only the text, others only the message, so both contain it; more is only in the text.
func newCase(class, name string, o Outcome, kind, message, more string) junitCase {
	c, message := junitCase{Class: class, Name: name}, cmp.Or(message, kind)
	out := &junitOutcome{Message: message, Type: kind, Text: message + more}
	switch o {
	case RunValid:
	case RunInvalid:
		c.Failure = out
	case RunKnown:
		c.Skipped = out
	default:
		c.Error = out
	}
	return c
}

// WriteJUnit writes one test case for each run and each failure. Outcomes other than valid and
// invalid are errors, never passes. A known failure is a skipped case with a message, and so is a
// run for which there was no time, if BudgetOK is set, and a failure that may be absent by chance.
//
// A case has the same name each night, so that a build server can see what is new: the seed is a
// property. One job may run several suites, which have different classes.
func (s *Suite) WriteJUnit(w io.Writer) error {
	x := junitSuite{
		Name: "raftcheck suite", Time: clock(s.Took),
		Timestamp:  s.Began.UTC().Format("2006-01-02T15:04:05"),
		Properties: []fact{{"file", s.File}, {"seed", fmt.Sprint(s.Seed)}},
	}
	class := s.junitClass()
	for i := range s.Runs {
		x.add(s.junitCase(class, &s.Runs[i]))
	}
	for _, f := range s.Sum() {
		x.add(f.junitCase(class + ".failures"))
	}
	for _, part := range s.Missing {
		x.add(newCase(class, "part "+part, NotRun, "MISSING", "part "+part+
			" of the suite is missing: the results of its runs are not known", ""))
	}
	return writeJUnit(w, x)
}

// junitClass returns the class of the cases. It names the file of the suite, and the directory of
// its results unless that has its usual name.
func (s *Suite) junitClass() string {
	file := strings.TrimSuffix(s.File, path.Ext(s.File))
	names := append([]string{"raftcheck"}, cmp.Or(junitName(file), "suite"))
	for name := range strings.SplitSeq(junitName(s.Dir), ".") {
		if !slices.Contains([]string{"", "store", "suite", "explore"}, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ".")
}

// junitName returns a path as a part of a class. Of an absolute path only the last element counts:
// the folder of a job may have another name each night.
func junitName(file string) string {
	file = filepath.ToSlash(filepath.Clean(file))
	if path.IsAbs(file) {
		file = path.Base(file)
	}
	return strings.ReplaceAll(strings.Trim(file, "./"), "/", ".")
}

func (f *Failure) junitCase(class string) junitCase {
	outcome := f.Outcome
	switch {
	case f.State == Fixed:
		outcome = RunValid
	case f.State == Unseen, f.Known != "":
		outcome = RunKnown
	}
	return textCase(class, f.Name(), outcome, f.Label(), f.Facts()+prefixed("\n", f.Text)+
		prefixed("\nknown: ", f.Known)+prefixed("\nrepeat: ", f.Repeat))
}

// textCase returns a case whose text is shown even if it is valid.
func textCase(class, name string, o Outcome, kind, text string) junitCase {
	c := newCase(class, name, o, kind, text, "")
	if o == RunValid {
		c.Out = text
	}
	return c
}

func (s *Suite) junitCase(class string, r *SuiteRun) junitCase {
	outcome := r.Outcome
	if r.OutOfBudget && s.BudgetOK {
		outcome = RunKnown
	}
	c := newCase(class, r.Title(), outcome, r.Outcome.String(), strings.Join(r.reasons(), "; "),
		prefixed("\nfirst anomaly: ", r.Anomaly)+prefixed("\nrepeat: ", r.Repeat)+
			prefixed("\ndirectory: ", r.Dir))
	c.Time = clock(r.Took)
	if r.Seed != 0 {
		c.Properties = &junitProperties{[]fact{{"seed", fmt.Sprint(r.Seed)}}}
	}
	if r.Dir != "" {
		c.Out = r.Dir + "\n" + r.Repeat
	}
	return c
}

// Title returns the name of the run without the seed, which is the same each night.
func (r *SuiteRun) Title() string {
	switch {
	case r.Number > 1:
		return fmt.Sprintf("%s, run %d", r.Group, r.Number)
	case r.Number == 1:
		return r.Group
	case r.System != "": // a search has no groups
		return strings.TrimSpace(r.System + " " + r.Workload)
	}
	return r.Name // a suite of the first version
}

// Case is a result for [WriteCases].
type Case struct {
	Name    string
	Outcome Outcome
	// Text describes the result.
	Text string
}

// WriteCases writes results other than runs and suites as JUnit XML. Outcomes other than valid and
// invalid are errors.
func WriteCases(w io.Writer, name string, cases []Case) error {
	s := junitSuite{Name: name, Time: clock(0)}
	for _, c := range cases {
		s.add(textCase(strings.ReplaceAll(name, " ", "."), c.Name, c.Outcome, c.Outcome.String(),
			c.Text))
	}
	return writeJUnit(w, s)
}
