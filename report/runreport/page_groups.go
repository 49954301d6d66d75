package runreport

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/render"
)

// pageGroup is a group of promises on the page. The page collapses it unless it has problems or
// waived promises.
type pageGroup struct {
	Name string
	// Validity is the worst verdict of the promises. It is NotObservable only if all are.
	Validity check.Validity
	// Partial reports that Validity is Valid, but some promises were waived or not observable.
	Partial       bool
	Count         string    // the number of promises by verdict, such as "1 BROKEN, 3 kept"
	Problems      []pageRow // broken promises, then undecided promises
	Waived        []pageRow // promises that were not kept, but do not affect the verdict
	Kept          []pageRow
	NotObservable []render.Reason // why some promises were not observable
	OthersCount   string          // like Count, but without Problems; may be empty
}

// pageRow is a promise on the page.
type pageRow struct {
	check.Result
	FindingID string // the ID of its first finding on the page, or ""
	// SameReason has the other promises that are undecided for the same reason.
	SameReason []check.Result
}

// groups returns the groups that have promises. p.Findings must be set.
func (p *page) groups() (all []pageGroup) {
	for _, name := range []string{check.DataSection, check.ServiceSection, check.RaftSection} {
		rows := slices.DeleteFunc(slices.Clone(p.Properties), func(row check.Result) bool {
			return check.PromiseOf(row.Checker).Section != name
		})
		if len(rows) == 0 {
			continue
		}
		g := pageGroup{
			Name: name, Validity: check.NotObservable, Count: countPromises(rows),
			Problems: slices.Concat(p.rowsWithVerdict(sortedByCause(rows), check.Invalid),
				mergeSameReason(p.rowsWithVerdict(rows, check.Unknown))),
			Kept: p.rowsWithVerdict(rows, check.Valid),
		}
		for _, row := range p.rowsWithVerdict(rows, check.NotObservable) {
			if row.Waived != "" {
				g.Waived = append(g.Waived, row)
			}
		}
		_, g.NotObservable = splitNotObservable(rows)
		if checked := slices.Concat(g.Problems, g.Kept); len(checked) > 0 {
			g.Validity = checked[0].Validity
		}
		g.Partial = g.Validity == check.Valid && len(g.Kept) < len(rows)
		others := slices.DeleteFunc(rows, func(row check.Result) bool {
			return row.Validity == check.Invalid || row.Validity == check.Unknown
		})
		if len(others) > 0 {
			g.OthersCount = countPromises(others)
		}
		all = append(all, g)
	}
	return all
}

// rowsWithVerdict returns the results whose verdict is v, each with a link to its first finding.
func (p *page) rowsWithVerdict(results []check.Result, v check.Validity) (rows []pageRow) {
	for _, res := range results {
		if res.Validity != v {
			continue
		}
		row := pageRow{Result: res}
		isOfChecker := func(f pageFinding) bool { return f.checker == res.Checker }
		if i := slices.IndexFunc(p.Findings, isOfChecker); i >= 0 {
			row.FindingID = p.Findings[i].ID
		}
		rows = append(rows, row)
	}
	return rows
}

// mergeSameReason combines the rows that have the same reason and no findings into one row.
func mergeSameReason(rows []pageRow) (merged []pageRow) {
	for _, row := range rows {
		i := slices.IndexFunc(merged, func(o pageRow) bool {
			return o.FindingID == "" && row.FindingID == "" &&
				verdictDetails(o.Result) == verdictDetails(row.Result)
		})
		if i < 0 {
			merged = append(merged, row)
		} else {
			merged[i].SameReason = append(merged[i].SameReason, row.Result)
		}
	}
	return merged
}
