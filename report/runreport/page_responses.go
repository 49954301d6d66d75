package runreport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// tally returns the evidence for the store's own requests. ok is false if the run sent none.
func (r *Report) tally() (_ api.Tally, ok bool) {
	for _, row := range r.Properties {
		if row.Checker == api.RequestsWork {
			return api.ParseTally(row.Details)
		}
	}
	return api.Tally{}, false
}

// readTable returns the results of each of the store's own reads.
func readTable(r *Report) []api.ReadTally {
	tally, _ := r.tally()
	return tally.Reads
}

// A column shows at most maxResponseLines lines, beginning linesBeforeDifference lines before the
// first line in which the responses differ.
const maxResponseLines, linesBeforeDifference = 40, 12

// responseColumn is a response that the page shows beside other responses.
type responseColumn struct {
	From  string
	Lines []responseLine
}

type responseLine struct {
	Text    string
	Differs bool // the responses do not all agree on this line
}

// Columns returns the responses of a finding, with the same range of rows in each.
func (f pageFinding) Columns() []responseColumn { return columnsOf(f.Responses) }

func columnsOf(responses []check.Response) []responseColumn {
	rows := alignedRows(responses)
	differs := func(row []string) bool {
		return slices.ContainsFunc(row, func(line string) bool { return bare(line) != bare(row[0]) })
	}
	first := slices.IndexFunc(rows, differs)
	from := max(min(first-linesBeforeDifference, len(rows)-maxResponseLines), 0)
	to := min(from+maxResponseLines, len(rows))
	columns := make([]responseColumn, len(responses))
	for i := range columns {
		c := &columns[i]
		c.From = responses[i].From
		addOmitted := func(n int) {
			if n > 0 {
				c.Lines = append(c.Lines, responseLine{Text: fmt.Sprintf("… %d more lines", n)})
			}
		}
		addOmitted(from)
		for _, row := range rows[from:to] {
			c.Lines = append(c.Lines, responseLine{row[i], row[i] != "" && differs(row)})
		}
		addOmitted(len(rows) - to)
	}
	return columns
}

// bare returns a line of JSON without the comma, which only says whether an element follows.
func bare(line string) string { return strings.TrimSuffix(line, ",") }

// alignedRows returns rows with a line of each response, in which equal lines are side by side.
// Where a response lacks the lines of another, it has empty lines.
func alignedRows(responses []check.Response) (rows [][]string) {
	var keys []string // of each row: the line with which further responses are aligned
	for column, r := range responses {
		lines := strings.Split(r.Text, "\n")
		var own []string
		for _, line := range lines {
			own = append(own, bare(line))
		}
		// Go backwards, so that the offsets of earlier changes stay valid.
		for _, d := range slices.Backward(lcs.DiffLines(keys, own)) {
			surplus := (d.ReplEnd - d.ReplStart) - (d.End - d.Start)
			lines = slices.Insert(lines, d.ReplEnd, make([]string, max(-surplus, 0))...)
			for range surplus {
				rows = slices.Insert(rows, d.End, make([]string, column))
			}
			keys = slices.Insert(keys, d.End, own[d.ReplEnd-max(surplus, 0):d.ReplEnd]...)
		}
		for i := range rows {
			rows[i] = append(rows[i], lines[i])
		}
	}
	return rows
}
