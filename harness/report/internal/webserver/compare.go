package webserver

import (
	_ "embed"
	"net/http"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

//go:embed compare.html
var compareHTML string

// comparison is a comparison of two runs.
type comparison struct {
	Runs                     [2]siteRun
	Facts, Promises, Figures []comparedFact
}

// comparedFact is a fact about both runs; a value is empty if the fact is not known for that run.
type comparedFact struct {
	Name   string
	Values [2]string
}

// Differs reports whether the two runs have different values.
func (f comparedFact) Differs() bool { return f.Values[0] != f.Values[1] }

// compare shows the two requested runs side by side, with a row for each property.
func (s Site) compare(w http.ResponseWriter, req *http.Request) {
	ids := req.URL.Query()["run"]
	if len(ids) != 2 {
		http.Error(w, "select two runs in the list to compare them", http.StatusBadRequest)
		return
	}
	p := &comparison{}
	for i, id := range ids {
		p.Runs[i] = s.read(id)
		if p.Runs[i].ID == "" || strings.ContainsAny(id, "/\\") || strings.HasPrefix(id, ".") {
			http.NotFound(w, req)
			return
		}
	}
	sides := func(of func(*runreport.Report) []render.Fact) (rows []comparedFact) {
		for side, run := range p.Runs {
			for _, f := range of(run.Report) {
				row := collect.FindOrAdd(&rows, comparedFact{Name: f.Name}, func(row comparedFact) bool {
					return row.Name == f.Name
				})
				row.Values[side] = f.Value
			}
		}
		return rows
	}
	p.Facts, p.Promises, p.Figures = sides(runreport.Facts), sides(promiseFacts), sides(figureFacts)
	s.page(w, req, compareHTML, p)
}

// promiseFacts returns the verdict on each promise.
func promiseFacts(r *runreport.Report) (all []render.Fact) {
	for _, row := range r.Properties {
		all = append(all, render.Fact{runreport.Explained(row), render.Word(row.Validity)})
	}
	return all
}

// figureFacts returns the figures of all operations together, and of the whole run.
func figureFacts(r *runreport.Report) (all []render.Fact) {
	t := runreport.OperationTable(&r.Figures)
	for i, value := range t.Rows[len(t.Rows)-1] {
		all = append(all, render.Fact{t.Head[i], value})
	}
	return append(all[1:], runreport.OverallFacts(&r.Figures)...)
}
