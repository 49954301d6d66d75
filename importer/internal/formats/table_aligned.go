package formats

import (
	"bytes"
	"regexp"
	"unicode/utf8"
)

// Some tables align their columns with spaces. An empty cell can then be found only by position.

// gaps matches the spaces between the cells of an aligned table.
var gaps = regexp.MustCompile(` {2,}`)

// extent is the position of a cell in a line, in characters.
type extent struct{ from, to int }

// alignedCells returns the positions of the cells in a space-aligned line.
func alignedCells(line []byte) (cells []extent) {
	text := string(bytes.TrimRight(line, " \r\n"))
	from := 0
	for _, gap := range append(gaps.FindAllStringIndex(text, -1), []int{len(text), len(text)}) {
		if gap[0] > from {
			cells = append(cells, extent{utf8.RuneCountInString(text[:from]),
				utf8.RuneCountInString(text[:gap[0]])})
		}
		from = gap[1]
	}
	return cells
}

// assignColumns assigns each cell of a row to the column whose name stands above it, for a row in
// which some cells are empty. It returns false if a cell is not below exactly one name.
func (r *tableReader) assignColumns(cells *[]string) bool {
	positions := alignedCells(r.row.text)
	placed := make([]string, len(r.names))
	if len(positions) != len(*cells) || len(r.columns) != len(r.names) {
		return false
	}
	for i, cell := range positions {
		column := -1
		for k, name := range r.columns {
			if cell.from < name.to && name.from < cell.to {
				if column >= 0 || placed[k] != "" {
					return false
				}
				column = k
			}
		}
		if column < 0 {
			return false
		}
		placed[column] = (*cells)[i]
	}
	*cells = placed
	return true
}

// looksLikeHeader reports whether the next non-empty line has at least as many cells as line. In a
// space-aligned table cells can be empty, so it checks instead that line has no digits.
func looksLikeHeader(line, rest []byte, delimiter string) bool {
	next, _, _ := bytes.Cut(bytes.TrimLeft(rest, "\r\n"), []byte{'\n'})
	if delimiter == "  " {
		return !bytes.ContainsAny(line, "0123456789") &&
			len(alignedCells(line)) > 2 && len(alignedCells(next)) > 2
	}
	return bytes.Count(next, []byte(delimiter)) >= bytes.Count(line, []byte(delimiter))
}
