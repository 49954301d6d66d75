package runreport

import (
	"fmt"
	"strings"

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

// Columns returns the responses of a finding, with the same range of lines in each.
func (f pageFinding) Columns() []responseColumn { return columnsOf(f.Responses) }

func columnsOf(responses []check.Response) (columns []responseColumn) {
	var all [][]string
	longest := 0
	for _, r := range responses {
		lines := strings.Split(r.Text, "\n")
		all = append(all, lines)
		longest = max(longest, len(lines))
	}
	differs := func(line int) bool {
		for _, lines := range all {
			if line >= len(lines) || lines[line] != all[0][line] {
				return true
			}
		}
		return false
	}
	first := 0
	for first < longest && !differs(first) {
		first++
	}
	from := max(min(first-linesBeforeDifference, longest-maxResponseLines), 0)
	for i, lines := range all {
		column := responseColumn{From: responses[i].From}
		addOmitted := func(n int) {
			if n > 0 {
				column.Lines = append(column.Lines, responseLine{Text: fmt.Sprintf("… %d more lines", n)})
			}
		}
		to := min(from+maxResponseLines, len(lines))
		addOmitted(from)
		for line := from; line < to; line++ {
			column.Lines = append(column.Lines, responseLine{lines[line], differs(line)})
		}
		addOmitted(len(lines) - to)
		columns = append(columns, column)
	}
	return columns
}
