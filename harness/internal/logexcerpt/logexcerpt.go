// Package logexcerpt selects the lines of a node's log that errors and findings quote, and makes
// them safe to print on a terminal.
package logexcerpt

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

const (
	// firstLines and lastLines are how many lines of a node's log an error shows. Both ends matter: a
	// node reports a wrong flag before pages of usage text, and a crash at the end.
	firstLines, lastLines = 5, 10
	// maxLineBytes is how much of each line is shown, in bytes.
	maxLineBytes = 300
	// EndBytes is how much of each end of a log is read, in bytes.
	EndBytes = 1 << 16
)

// ReadLastLines returns the last lines of a node's log, as far as it has been written.
func ReadLastLines(path string) []string {
	_, last := readEnds(path)
	return lastLinesOf(last)
}

// LastLines is like [ReadLastLines], for output that is in memory.
func LastLines(output []byte) []string { return lastLinesOf(linesOf(output)) }

// lastLinesOf returns the last lines of a log, without empty lines. It shortens stack traces, so
// that the reason for a crash is among these lines. A frame is an indented line, or, as Go prints
// it, a line followed by exactly one indented line.
func lastLinesOf(lines []string) (last []string) {
	indented := func(i int) bool {
		return i < len(lines) && (strings.HasPrefix(lines[i], "\t") || strings.HasPrefix(lines[i], "  "))
	}
	frameLines := 0 // lines of frames in a row
	for i, line := range lines {
		isFrame := indented(i) || indented(i+1) && !indented(i+2)
		if isFrame {
			frameLines++
		} else {
			frameLines = 0
		}
		switch {
		case frameLines <= cause.FirstFrames && line != "":
			last = append(last, line)
		case frameLines == cause.FirstFrames+1:
			last = append(last, cause.OmittedFrames)
		}
	}
	return withReason(last[max(0, len(last)-lastLines):], lines)
}

// withReason returns last, the final part of lines. If the reason why the process may have exited
// is in lines but not in last, it puts that reason first, followed by [cause.Gap].
func withReason(last, lines []string) []string {
	for _, code := range []int{logrecord.AbortedCode, logrecord.ExceptionCode} {
		why, _ := logrecord.WhyExited(lines, code)
		shown, _ := logrecord.WhyExited(last, code)
		if why != nil && (shown == nil || !slices.Equal(why.Lines, shown.Lines)) {
			return slices.Concat(why.Lines, []string{cause.Gap}, last)
		}
	}
	return last
}

// Read returns the beginning and the end of a node's log, for an error message.
func Read(path string) string {
	first, lines := readEnds(path)
	if len(lines) > firstLines+lastLines {
		lines = slices.Concat(first[:min(firstLines, len(first))], []string{"…"},
			lastLinesOf(lines[firstLines:]))
	}
	if len(lines) == 0 {
		return ""
	}
	return "  " + strings.Join(lines, "\n  ")
}

// readEnds returns the first and the last lines of a node's log. In a short log they overlap.
func readEnds(path string) (first, last []string) {
	f, err := os.Open(path)
	if err != nil {
		return nil, nil
	}
	defer f.Close()
	buf := make([]byte, EndBytes)
	n, _ := f.ReadAt(buf, 0) // an unreadable log is shown as empty
	first = linesOf(buf[:n])
	if info, err := f.Stat(); err == nil && info.Size() > EndBytes {
		n, err = f.ReadAt(buf, info.Size()-EndBytes)
		if err != nil && !errors.Is(err, io.EOF) {
			return first, first
		}
		_, rest, _ := bytes.Cut(buf[:n], []byte("\n")) // the first line is cut off
		return first, linesOf(rest)
	}
	return first, first
}

// linesOf splits raw output into printable lines.
func linesOf(raw []byte) []string {
	raw = bytes.TrimSpace(raw)
	if len(raw) == 0 {
		return nil
	}
	var lines []string
	for line := range bytes.Lines(raw) {
		lines = append(lines, printable(strings.TrimRight(string(line), "\r\n")))
	}
	return lines
}

// printable escapes control characters and invalid text of another program's output, so that a
// terminal can show it.
func printable(line string) string {
	line = tail.WithoutColour(line)
	if len(line) > maxLineBytes {
		head := strings.ToValidUTF8(line[:maxLineBytes], "")
		line = head + "…" + cause.CutError(line, head)
	}
	var b strings.Builder
	for _, c := range line {
		if c == '\t' || unicode.IsPrint(c) && c != unicode.ReplacementChar {
			b.WriteRune(c)
			continue
		}
		b.WriteString(strings.Trim(strconv.QuoteRune(c), "'"))
	}
	return b.String()
}
