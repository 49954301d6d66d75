package runreport

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashresult"
)

// group is the heading of related promises on the page of a run.
type group string

const (
	dataGroup    group = "Data"
	serviceGroup group = "Service"
	raftGroup    group = "Raft's rules"
)

// groupOf returns the group of a checker's promise. Any checker that is not named here belongs to a
// workload or a model, and so checks what clients read and write.
func groupOf(checker string) group {
	switch checker {
	case "availability", "recovery", "node-health", "rest", "membership-changes", "slow-minority",
		"degradation", "stable-leader",
		"round-trips", "rotation", "membership", crashresult.Checker, coverage:
		return serviceGroup
	case "one-leader-per-term", "replicas-agree", "re-execution", "traces":
		return raftGroup
	}
	if strings.HasPrefix(checker, "trace-") {
		return raftGroup
	}
	return dataGroup
}

// pageGroup is a group with its promises. The page folds it unless it has Problems.
type pageGroup struct {
	Name group
	// Validity is the worst verdict of the promises. It is NotObservable only if all are.
	Validity check.Validity
	// Partial reports that no promise is broken or undecided, but only some were checked and kept.
	Partial  bool
	Count    string    // its promises by verdict, in one line
	Problems []pageRow // broken promises, then undecided promises
	Waived   []pageRow // promises that were not kept, but do not affect the verdict
	Kept     []pageRow
	Unseen   []render.Reason // why some promises were not observable
	Others   string          // Kept and Unseen by verdict; empty if there are none
}

// pageRow is a promise on the page.
type pageRow struct {
	check.Result
	Proof string // the ID of its first finding on the page, or ""
	// Alike has the other promises that are undecided for the same reason.
	Alike []check.Result
}

// groups returns the groups that have promises. It needs the findings of the page.
func (p *page) groups() (all []pageGroup) {
	for _, name := range []group{dataGroup, serviceGroup, raftGroup} {
		rows := slices.DeleteFunc(slices.Clone(p.Properties), func(row check.Result) bool {
			return groupOf(row.Checker) != name
		})
		if len(rows) == 0 {
			continue
		}
		g := pageGroup{
			Name: name, Validity: check.NotObservable, Count: countPromises(rows),
			Problems: slices.Concat(p.rows(byCause(rows), check.Invalid),
				mergeAlike(p.rows(rows, check.Unknown))),
			Kept: p.rows(rows, check.Valid),
		}
		for _, row := range p.rows(rows, check.NotObservable) {
			if row.Waived != "" {
				g.Waived = append(g.Waived, row)
			}
		}
		_, g.Unseen = splitNotObservable(rows)
		if judged := slices.Concat(g.Problems, g.Kept); len(judged) > 0 {
			g.Validity = judged[0].Validity
		}
		g.Partial = g.Validity == check.Valid && len(g.Kept) < len(rows)
		others := slices.DeleteFunc(rows, func(row check.Result) bool {
			return row.Validity == check.Invalid || row.Validity == check.Unknown
		})
		if len(others) > 0 {
			g.Others = countPromises(others)
		}
		all = append(all, g)
	}
	return all
}

// rows returns the results with a verdict, each with the link to its first finding.
func (p *page) rows(results []check.Result, v check.Validity) (rows []pageRow) {
	for _, res := range results {
		if res.Validity != v {
			continue
		}
		row := pageRow{Result: res}
		of := func(f pageFinding) bool { return f.checker == res.Checker }
		if i := slices.IndexFunc(p.Findings, of); i >= 0 {
			row.Proof = p.Findings[i].ID
		}
		rows = append(rows, row)
	}
	return rows
}

// mergeAlike makes one row of the rows that have the same reason and no findings.
func mergeAlike(rows []pageRow) (merged []pageRow) {
	for _, row := range rows {
		i := slices.IndexFunc(merged, func(o pageRow) bool {
			return o.Proof == "" && row.Proof == "" && details(o.Result) == details(row.Result)
		})
		if i < 0 {
			merged = append(merged, row)
		} else {
			merged[i].Alike = append(merged[i].Alike, row.Result)
		}
	}
	return merged
}
