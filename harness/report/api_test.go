package report_test

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/report"
)

// The types of this package are aliases of internal types, whose fields and methods .ci/api does
// not compare. Lines may be added to testdata/api.txt; released lines must stay.
func TestTypesKeepTheirFieldsAndMethods(t *testing.T) {
	var b strings.Builder
	for _, v := range []any{
		report.Call{}, report.Case{}, report.Commit{}, report.Count{}, report.ErrorCount{},
		report.Failure{}, report.Fault{}, report.FaultCount{}, report.Figures{}, report.Input{},
		report.KnownIssue{}, report.Moment{}, report.Night{}, report.NightGroup{},
		report.NightProblem{}, report.NodeUsage{}, report.Options{}, report.Outcome(""),
		report.Owner{}, report.Problem{}, report.Report{}, report.Run{}, report.Site{},
		report.SavedPlan{}, report.State(""), report.Suite{}, report.SuiteRun{}, report.Table{},
		report.Control{}, report.Tested{},
	} {
		typ := reflect.TypeOf(v)
		fmt.Fprintf(&b, "%s, comparable: %v\n", typ.Name(), typ.Comparable())
		if typ.Kind() == reflect.Struct {
			for f := range typ.Fields() {
				if f.IsExported() {
					fmt.Fprintf(&b, "\t%s %s\n", f.Name, f.Type)
				}
			}
		}
		for m := range reflect.PointerTo(typ).Methods() {
			fmt.Fprintf(&b, "\t%s %s\n", m.Name, m.Type)
		}
	}
	ownPackage := regexp.MustCompile(
		`\b(report|render|runreport|suitereport|webserver|failure|confidence|night)\.`)
	text := strings.ReplaceAll(b.String(), "runfacts.Tested", "Tested")
	compareGolden(t, "api.txt", []byte(ownPackage.ReplaceAllString(text, "")))
}
