package webserver

import (
	_ "embed"
	"net/http"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
)

//go:embed compare.html
var compareHTML string

// comparison is the data of the template that shows two runs side by side.
type comparison struct {
	Runs                     [2]runRow
	Facts, Promises, Metrics []comparedFact
}

// comparedFact is a fact about both runs; a value is empty if the fact is not known for that run.
type comparedFact struct {
	Name   string
	Values [2]string
}

// Differs reports whether the two runs have different values.
func (f comparedFact) Differs() bool { return f.Values[0] != f.Values[1] }

// serveComparison shows the two requested runs side by side, with a row for each property.
func (s Site) serveComparison(w http.ResponseWriter, req *http.Request) {
	ids := req.URL.Query()["run"]
	if len(ids) != 2 {
		http.Error(w, "select two runs in the list to compare them", http.StatusBadRequest)
		return
	}
	p := &comparison{}
	for i, id := range ids {
		p.Runs[i] = s.readRun(id)
		if p.Runs[i].ID == "" || strings.ContainsAny(id, "/\\") || strings.HasPrefix(id, ".") {
			http.NotFound(w, req)
			return
		}
	}
	sideBySide := func(factsOf func(*runreport.Report) []render.Fact) (rows []comparedFact) {
		for side, run := range p.Runs {
			for _, f := range factsOf(run.Report) {
				row := collect.FindOrAdd(&rows, comparedFact{Name: f.Name}, func(row comparedFact) bool {
					return row.Name == f.Name
				})
				row.Values[side] = f.Value
			}
		}
		return rows
	}
	p.Facts = sideBySide(runreport.Facts)
	p.Promises = sideBySide(promiseFacts)
	p.Metrics = sideBySide(metricFacts)
	s.servePage(w, req, compareHTML, p)
}

// promiseFacts returns the verdict on each promise.
func promiseFacts(r *runreport.Report) (all []render.Fact) {
	for _, row := range r.Properties {
		all = append(all, render.Fact{runreport.DescribePromise(row), render.VerdictLabel(row.Validity)})
	}
	return all
}

// metricFacts returns the metrics of all operations together, and of the whole run.
func metricFacts(r *runreport.Report) (all []render.Fact) {
	t := runreport.OperationTable(&r.Figures)
	for i, value := range t.Rows[len(t.Rows)-1] {
		all = append(all, render.Fact{t.Head[i], value})
	}
	// The first cell is the name of the table's row, not a metric.
	return append(all[1:], runreport.OverallFacts(&r.Figures)...)
}
