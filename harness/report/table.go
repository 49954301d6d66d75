package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Table is a table for terminals, pages and Markdown. The first cell of a row is its name; columns
// of numbers are aligned to the right.
type Table struct {
	Head []string
	Rows [][]string
	// Below writes the last column of a text below the rows, without its heading. It is for remarks,
	// which may be long or empty. Successive rows with the same remark share it.
	Below bool
}

// add adds a row. Durations get a suitable unit.
func (t *Table) add(cells ...any) {
	var row []string
	for _, c := range cells {
		if d, ok := c.(time.Duration); ok {
			c = human(d)
		}
		row = append(row, fmt.Sprint(c))
	}
	t.Rows = append(t.Rows, row)
}

// withoutEmpty returns the table without columns that have no content.
func (t *Table) withoutEmpty() *Table {
	kept := &Table{Below: t.Below, Rows: make([][]string, len(t.Rows))}
	for column, name := range t.Head {
		if !slices.ContainsFunc(t.Rows, func(row []string) bool { return row[column] != "" }) {
			kept.Below = kept.Below && column < len(t.Head)-1
			continue
		}
		kept.Head = append(kept.Head, name)
		for i, row := range t.Rows {
			kept.Rows[i] = append(kept.Rows[i], row[column])
		}
	}
	return kept
}

// numeric reports whether all cells of a column are numbers, with or without a unit.
func (t *Table) numeric(column int) bool {
	return column > 0 && !slices.ContainsFunc(t.Rows, func(row []string) bool {
		first, _ := utf8.DecodeRuneInString(row[column])
		return row[column] != "" && !strings.ContainsRune("0123456789+-–", first)
	})
}

// Text returns the table as lines of plain ASCII.
func (t *Table) Text() string {
	t = t.withoutEmpty()
	lines := append([][]string{t.Head}, t.Rows...)
	remark := len(t.Head) // the column of remarks, if there is one
	if t.Below {
		remark--
	}
	var b strings.Builder
	wide := make([]int, remark)
	for i := range wide {
		for _, cells := range lines {
			wide[i] = max(wide[i], len(Printable(cells[i])))
		}
		if !t.numeric(i) {
			wide[i] = -wide[i] // fmt aligns these to the left
		}
	}
	for at, cells := range lines {
		var line []string
		for i, w := range wide {
			line = append(line, fmt.Sprintf("%*s", w, Printable(cells[i])))
		}
		b.WriteString(strings.TrimRight(strings.Join(line, "  "), " ") + "\n")
		if !t.Below || at == 0 || cells[remark] == "" {
			continue
		}
		if at+1 == len(lines) || lines[at+1][remark] != cells[remark] {
			b.WriteString(strings.Repeat(" ", remarkIndent) + Printable(cells[remark]) + "\n")
		}
	}
	return b.String()
}

// remarkIndent is the indentation of remarks below a row, in columns.
const remarkIndent = 9

// Markdown returns the table in Markdown.
func (t *Table) Markdown() string {
	t = t.withoutEmpty()
	var b strings.Builder
	line := func(cells []string) {
		for _, c := range cells {
			b.WriteString("| " + cell(c) + " ")
		}
		b.WriteString("|\n")
	}
	line(t.Head)
	for i := range t.Head {
		b.WriteString(map[bool]string{true: "|--:", false: "|---"}[t.numeric(i)])
	}
	b.WriteString("|\n")
	for _, row := range t.Rows {
		line(row)
	}
	return b.String()
}

// operationTable counts the operations of each function and of all together, with their latencies.
func operationTable(f *Figures) Table {
	t := Table{Head: []string{"operations", "ok", "fail", "info", "p50", "p95", "p99", "max"}}
	for _, c := range append(slices.Clip(f.Functions), f.Total) {
		t.add(cmp.Or(c.Function, "all"), c.Ok, c.Fail, c.Info, c.P50, c.P95, c.P99, c.Max)
	}
	if f.Times != "" {
		const counts = 4 // columns without a latency
		t.Head = t.Head[:counts]
		for i := range t.Rows {
			t.Rows[i] = t.Rows[i][:counts]
		}
	}
	return t
}

// faultTable counts the faults of each kind.
func faultTable(f *Figures) Table {
	t := Table{Head: []string{"faults", "installed", "skipped", "indeterminate", "in force"}}
	for _, c := range f.Faults {
		t.add(c.Name, c.Installed, c.Skipped, c.Indeterminate, c.Total)
	}
	return t
}

// usageTable shows what each node used of the machine.
func usageTable(all []NodeUsage) Table {
	t := Table{Head: []string{"used", "processor", "at most", "memory, first", "last", "most",
		"written", "syncs", "received", "sent"}}
	for _, u := range all {
		written, syncs := "–", "–"
		if u.Written != nil {
			written = size(*u.Written)
		}
		if u.Syncs != nil {
			syncs = fmt.Sprint(*u.Syncs)
		}
		t.add(u.Node, u.CPU, fmt.Sprintf("%.2f", u.Processors), size(u.FirstMemory),
			size(u.LastMemory), size(u.MostMemory), written, syncs, size(u.Received), size(u.Sent))
	}
	return t
}
