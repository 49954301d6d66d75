package doctor

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

const (
	// screenLines bounds the summary. With the progress and the next steps, it fits into 50 lines.
	screenLines = 36
	// The summary shows at least minLines of each block, and namesPerLine of a remark's requests.
	minLines, namesPerLine = 3, 4
)

// block is a part of doctor's output.
type block struct {
	Title string
	Lines []string
}

// linesOf returns what write writes, without empty lines around it.
func linesOf(write func(io.Writer)) []string {
	var text bytes.Buffer
	write(&text)
	return strings.FieldsFunc(text.String(), func(r rune) bool { return r == '\n' })
}

// Conclusion is the end of a check.
type Conclusion struct {
	// Save asks for the corrections to be written to the system file.
	Save bool
	// Page is the path of the page. About has what it should say about the system.
	Page, About string
}

// Conclude corrects the system file, and writes a summary to w and everything to the page.
func (sc *SystemCheck) Conclude(w io.Writer, c Conclusion) error {
	nodes := sc.compareNodes()
	if sc.advice != "" {
		sc.addQuestion("%s", sc.advice)
	}
	var corrected string
	var saveErr error
	if sc.hasSystemFile {
		corrected, saveErr = sc.correct(c.Save)
	}
	title := "corrections, which --write saves"
	if c.Save && saveErr == nil {
		title = "corrections that were saved"
	}
	summary := func(names int) []block {
		return []block{{"what the cluster did", sc.facts}, {title, sc.changes.lines(names)},
			{"you decide", sc.questions.lines(names)}, {"problems of the setup", sc.problems},
			{"findings about the store", sc.findings}}
	}
	details := []block{{"requests and responses", linesOf(sc.samples.write)},
		{"what the nodes did", nodes}}
	screen := summary(namesPerLine)
	if sc.Report == nil && sc.Failure != nil { // the details may explain why
		screen = slices.Concat(details, screen)
	} else if sc.requests == nil {
		screen = slices.Insert(screen, 0, block{"responses", linesOf(sc.samples.writeBriefly)})
	}
	writeScreen(w, screen)
	pageErr := sc.writePage(c.Page, summary(math.MaxInt), append(details,
		block{"the system", []string{c.About}},
		block{"the corrected file", linesOf(func(w io.Writer) { fmt.Fprint(w, corrected) })}))
	if pageErr == nil {
		writeLine(w, "all responses, tables and corrections: %s", c.Page)
	}
	return errors.Join(saveErr, pageErr)
}

// writeScreen writes blocks in at most screenLines. Later blocks matter more, and get the room
// first.
func writeScreen(w io.Writer, blocks []block) {
	blocks = slices.DeleteFunc(slices.Clone(blocks), func(b block) bool { return len(b.Lines) == 0 })
	room := screenLines
	for i, b := range blocks {
		blocks[i].Lines = strings.Split(strings.Join(b.Lines, "\n"), "\n")
		room -= 2 + min(len(blocks[i].Lines), minLines)
	}
	for i, b := range slices.Backward(blocks) {
		shown := min(len(b.Lines), minLines+room)
		if room -= max(shown-minLines, 0); shown < len(b.Lines) {
			blocks[i].Lines = append(b.Lines[:shown-1],
				fmt.Sprintf("... and %d more lines on the page", len(b.Lines)-shown+1))
		}
	}
	for _, b := range blocks {
		writeLine(w, "%s", b.Title)
		for _, line := range b.Lines {
			writeLine(w, "  %s", line)
		}
		fmt.Fprintln(w)
	}
}

func writeLine(w io.Writer, format string, args ...any) {
	fmt.Fprintln(w, terminal.Sanitize(fmt.Sprintf(format, args...)))
}
