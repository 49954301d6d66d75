// Package report writes the reports of runs and suites, and serves them to a browser.
//
// The package consists of aliases and wrappers. The implementation is in four internal packages:
//   - runreport writes the report of one run.
//   - suitereport writes the report of a night, which is one execution of a suite of runs.
//   - webserver serves saved reports over HTTP.
//   - render has the formatting and escaping that the other three share.
package report

import (
	"io"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/report/webserver"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Schema is the version of report.json and suite.json.
const Schema = runreport.Schema

// Report is the report of one run. Its exported fields are report.json.
type Report = runreport.Report

// Input has everything that a report is made from.
type Input = runreport.Input

// Run describes how a run was made.
type Run = runreport.Run

// Options control the text format.
type Options = runreport.Options

// Figures holds the metrics of a run: operation counts, latencies and throughput.
type Figures = runreport.Figures

// Count counts operations by outcome, and has the latencies of the successful operations.
type Count = runreport.Count

// ErrorCount counts the operations with one kind of error.
type ErrorCount = runreport.ErrorCount

// Fault is a fault of the run, with its nodes and its time.
type Fault = runreport.Fault

// FaultCount counts the outcomes of the faults with one name.
type FaultCount = runreport.FaultCount

// Span is a period of the run.
type Span = timeline.Interval

// Leader is a period in which a node was leader.
type Leader = timeline.Reign

// NodeUsage is the resource usage of a node during the run.
type NodeUsage = runreport.NodeUsage

// Moment is an excerpt of a history: the operations around a violation.
type Moment = runreport.Moment

// Call is an operation of a client in a [Moment].
type Call = runreport.Call

// Problem is one way in which a run failed.
type Problem = failure.Problem

// Outcomes of a fault.
const (
	Installed     = runreport.Installed
	Skipped       = runreport.Skipped
	Indeterminate = runreport.Indeterminate
)

// Tested counts the events that a run exercised, such as elections, and records which checks the
// configuration relaxed.
type Tested = runfacts.Tested

// Build makes a report from a run. It does not keep the history.
func Build(in Input) *Report { return runreport.Build(in) }

// Suite is the result of a suite of runs. As JSON it is suite.json.
type Suite = suitereport.Suite

// SuiteRun is one run of a suite.
type SuiteRun = suitereport.SuiteRun

// Scenario is a combination of a fault, a target node and a window of time that a search tries.
type Scenario = suitereport.Scenario

// KnownIssue summarizes how often a known issue occurred in a suite.
type KnownIssue = night.KnownIssue

// Failure groups the runs of a system that failed for the same reason.
type Failure = suitereport.Failure

// State says whether a failure is new, still failing, fixed or not seen, compared with earlier
// nights.
type State = night.State

// Owner says who is responsible for the failures that match a pattern.
type Owner = night.Owner

// Commit is the commit that introduced a failure of a system.
type Commit = night.Commit

// Night is the summary of one execution of a suite.
type Night = night.Night

// NightGroup summarizes the runs of one combination of system, workload and faults.
type NightGroup = night.NightGroup

// NightProblem is a symptom of a failure, and the number of runs that had the symptom.
type NightProblem = night.NightProblem

// States of a failure, compared with earlier nights.
const (
	New    = night.New
	Still  = night.Still
	Fixed  = night.Fixed
	Unseen = night.Unseen
)

// ReadSuite reads suite.json.
func ReadSuite(r io.Reader) (*Suite, error) { return suitereport.ReadSuite(r) }

// Merge combines the shards of a suite that ran on several machines, or in parallel.
func Merge(parts []*Suite) (*Suite, error) { return suitereport.Merge(parts) }

// Site is a web server that shows all runs of a runs directory.
type Site = webserver.Site

// Outcome is the result of a run of a suite, or of a whole suite.
type Outcome = failure.Outcome

// Table is a table for terminals, pages and Markdown.
type Table = render.Table

// Case is a result for [WriteCases].
type Case = render.Case

// Outcomes of runs and suites.
const (
	NotRun     = failure.NotRun
	RunValid   = failure.Valid
	RunInvalid = failure.Invalid
	RunUnknown = failure.Unknown
	RunFailed  = failure.Failed
	RunKnown   = failure.Known
	CutShort   = failure.CutShort
)

// WriteCases writes results other than runs and suites as JUnit XML.
func WriteCases(w io.Writer, name string, cases []Case) error {
	return render.WriteCases(w, name, cases)
}

// Word returns a verdict as the property table shows it, in capitals if it needs attention.
func Word(v check.Validity) string { return render.VerdictLabel(v) }

// Printable makes a text safe for a terminal and for a CI log.
func Printable(s string) string { return render.Printable(s) }

// Inert escapes commands that CI servers execute when they find them in a line of a log.
func Inert(line string) string { return render.EscapeCICommands(line) }

// SavedPlan is the fault schedule of a failed run. Later nights replay it until the failure is
// fixed.
type SavedPlan = night.SavedPlan
