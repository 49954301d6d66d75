package render

import (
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
	// Below says that the last column holds remarks, which may be long or empty. [Table.Text] then
	// writes each remark on a line below its row, and omits the column's heading. If consecutive rows
	// have the same remark, it is written once, after the last of those rows.
	Below bool
}

// AddRow adds a row. Durations get a suitable unit.
func AddRow(t *Table, cells ...any) {
	var row []string
	for _, c := range cells {
		if d, ok := c.(time.Duration); ok {
			c = Duration(d)
		}
		row = append(row, fmt.Sprint(c))
	}
	t.Rows = append(t.Rows, row)
}

// withoutEmptyColumns returns the table without columns that have no content.
func (t *Table) withoutEmptyColumns() *Table {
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

// isNumeric reports whether all cells of a column are numbers, with or without a unit.
func (t *Table) isNumeric(column int) bool {
	return column > 0 && !slices.ContainsFunc(t.Rows, func(row []string) bool {
		first, _ := utf8.DecodeRuneInString(row[column])
		return row[column] != "" && !strings.ContainsRune("0123456789+-–", first)
	})
}

// Text returns the table as lines of plain ASCII.
func (t *Table) Text() string {
	t = t.withoutEmptyColumns()
	lines := append([][]string{t.Head}, t.Rows...)
	remarkColumn := len(t.Head) // past the last column, unless the table has remarks
	if t.Below {
		remarkColumn--
	}
	var b strings.Builder
	widths := make([]int, remarkColumn)
	for i := range widths {
		for _, cells := range lines {
			widths[i] = max(widths[i], len(Printable(cells[i])))
		}
		if !t.isNumeric(i) {
			widths[i] = -widths[i] // fmt aligns a negative width to the left
		}
	}
	for rowIndex, cells := range lines {
		var line []string
		for i, w := range widths {
			line = append(line, fmt.Sprintf("%*s", w, Printable(cells[i])))
		}
		b.WriteString(strings.TrimRight(strings.Join(line, "  "), " ") + "\n")
		if !t.Below || rowIndex == 0 || cells[remarkColumn] == "" {
			continue
		}
		if rowIndex+1 == len(lines) || lines[rowIndex+1][remarkColumn] != cells[remarkColumn] {
			b.WriteString(strings.Repeat(" ", RemarkIndent) + Printable(cells[remarkColumn]) + "\n")
		}
	}
	return b.String()
}

// RemarkIndent is the indentation of remarks below a row, in columns.
const RemarkIndent = 9

// Markdown returns the table in Markdown.
func (t *Table) Markdown() string {
	t = t.withoutEmptyColumns()
	var b strings.Builder
	line := func(cells []string) {
		for _, c := range cells {
			b.WriteString("| " + MarkdownCell(c) + " ")
		}
		b.WriteString("|\n")
	}
	line(t.Head)
	for i := range t.Head {
		if t.isNumeric(i) {
			b.WriteString("|--:")
		} else {
			b.WriteString("|---")
		}
	}
	b.WriteString("|\n")
	for _, row := range t.Rows {
		line(row)
	}
	return b.String()
}
