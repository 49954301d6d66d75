// Package logrecord reads the records in the log of a node: the messages of the usual loggers, and
// the reports of crashes in several languages. A record may have many lines. The table
// in forms.go describes them all.
package logrecord

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// Record is a message in a log, with what the following lines add to it.
type Record struct {
	Kind Kind
	// Level is that of the first line. It is empty for the report of a runtime.
	Level Level
	// Message is empty as long as the record has shown nothing that went wrong.
	Message string
	// Frame is the top function of the stack trace that is the program's own, or "".
	Frame string
	// Lines are the first line, and the following lines that gave Message and Frame.
	Lines []string

	form   *form
	index  int    // of the first line in the log
	prefix string // what a logger put before the first line, and may put before the others
	// previous is the latest line. frameLine is the latest call, if the top frame comes last.
	previous, frameLine                     string
	needsDetail, needsFrame, isBeforeFrames bool
	// detail is held back while form.undecided matches reason, the text from its start on.
	detail, reason string
	// foreign counts the unindented lines since the first line or the latest call. They probably
	// belong to something else, such as another thread.
	foreign int
}

// InFrame returns the text that names the record's function after its message, or "".
func (r *Record) InFrame() string {
	if r.Frame == "" {
		return ""
	}
	return fmt.Sprintf(", in %.200s", r.Frame)
}

// maxForeign is the number of foreign lines after which a record has ended.
const maxForeign = 10

// Reader reads the consecutive lines of one log. The zero value reads only the reports of runtimes,
// which is much faster.
type Reader struct {
	// Loggers makes it read the warnings and errors of loggers too.
	Loggers bool

	current    *Record
	lines      int
	unrepeated []*Record // first reports whose second report may still come; see form.isRepeated
}

// Next takes the next line. It returns the record that the line begins or adds to, or else nil. A
// later call may return the same record again, with a better Message or Frame.
func (r *Reader) Next(raw []byte) *Record {
	if text := WithoutTime(raw); !slices.Contains(raw[:len(raw)-len(text)], '\t') {
		raw = text // with a tab, the time stamp is a logger's own, and its level follows
	}
	line := strings.TrimRight(tail.WithoutColour(string(raw)), "\r\n")
	r.lines++
	open := r.current
	if open != nil && open.foreign > maxForeign {
		open = nil
	}
	if next := r.begin(line); next != nil && (open == nil || !open.includes(next)) {
		r.current = next
		return next
	}
	if open != nil && open.add(line) {
		return open
	}
	return nil
}

// begin returns the record that a line would begin, or nil.
func (r *Reader) begin(line string) *Record {
	var level Level
	if r.Loggers {
		level = Parse(line).Level
	}
	for _, f := range forms {
		isLogger := f.keyword == ""
		isWanted := !isLogger || r.Loggers && slices.Contains(f.levels, level)
		if !isWanted || !strings.Contains(line, f.keyword) {
			continue
		}
		at := f.first.FindStringIndex(line)
		if at == nil {
			continue
		}
		rec := &Record{Kind: f.kind, Level: level, Message: textOf(f.first, line, ": "),
			Lines: []string{line}, form: f, index: r.lines - 1, prefix: line[:at[0]],
			needsDetail: f.detail != nil, needsFrame: f.frame != nil, isBeforeFrames: f.framesAfter != nil}
		// A first report that has shown no failure must not hide the next one.
		r.unrepeated = slices.DeleteFunc(r.unrepeated, func(first *Record) bool {
			return first.Message == "" && !first.needsDetail
		})
		switch {
		case f.isRepeat && len(r.unrepeated) > 0:
			r.unrepeated = r.unrepeated[1:]
			rec.Message, rec.needsDetail, rec.needsFrame = "", false, false
		case f.isRepeated && len(r.unrepeated) < maxForeign:
			r.unrepeated = append(r.unrepeated, rec)
		}
		if !isLogger {
			rec.read(line[at[0]:], line[at[0]:]) // the whole report may be in this line
		}
		return rec
	}
	return nil
}

// includes reports whether the first line of next continues r, instead of beginning a new record.
func (r *Record) includes(next *Record) bool {
	text := r.withoutPrefix(next.Lines[0])
	isPlain := next.Level == "" && next.Kind == Logged
	switch {
	case next.Kind == Traceback:
		return r.form.topFrameLast && r.needsDetail && r.frameLine == ""
	case next.form.keyword != "":
		return false
	case r.Kind == Logged && continuesWithSameHeader(r.Lines[0], next.Lines[0]):
		return true
	case r.Kind == Signal:
		// A handler may log each line of its report. After other lines, a new process may be running.
		followsAtSameLevel := next.Level != "" && next.Level == r.Level && r.foreign == 0
		return isPlain || r.form.frame.MatchString(text) || followsAtSameLevel
	case isPlain && (r.needsDetail || r.needsFrame):
		return true
	}
	hasPrefix := text != next.Lines[0]
	return (isPlain || hasPrefix) && indented.MatchString(text)
}

// continuesWithSameHeader reports whether a line repeats the time and the level of a record's first
// line, and is then empty or indented. Some loggers print the further lines of a message that way.
func continuesWithSameHeader(first, line string) bool {
	header := 0
	for header < min(len(first), len(line)) && first[header] == line[header] {
		header++
	}
	isIndented := header == len(line) || line[header] == ' '
	return isIndented && strings.HasSuffix(line[:header], " ") && header < len(first) &&
		Parse(line[:header]).Level != ""
}

// indented matches the lines that continue a report, and what a shell adds to one.
var indented = regexp.MustCompile(`^(\s|\*\*|#|…|note: |$)|\bAborted\b`)

// add takes a line after the first, and reports whether Message or Frame has changed.
func (r *Record) add(line string) bool {
	text := r.withoutPrefix(line)
	f, message, frame, held := r.form, r.Message, r.Frame, r.detail
	if f.chained != nil && f.chained.MatchString(text) {
		r.needsDetail, r.frameLine = true, ""
	}
	switch {
	case f.frame != nil && f.frame.MatchString(text):
		r.foreign = 0
	case !indented.MatchString(text) && (r.Kind != Signal || Parse(line).Level != Fatal):
		r.foreign++
	}
	r.read(text, line)
	if r.detail != held {
		r.Lines = append(r.Lines, line)
	}
	if r.Message == message && r.Frame == frame {
		return false
	}
	if f.topFrameLast {
		r.Lines = append(r.Lines[:1:1], r.frameLine)
		r.foreign = 0
	}
	r.Lines = append(r.Lines, line)
	return true
}

// read looks for the detail and the frame in text, which is line without its prefix.
func (r *Record) read(text, line string) {
	f := r.form
	both := r.previous + "\n" + text
	r.previous = text
	if f.topFrameLast && f.frame.MatchString(text) {
		r.frameLine = line
	}
	awaitsTrace := f.topFrameLast && r.frameLine == ""
	if r.needsDetail && r.reason != "" {
		r.setDetail(r.detail, r.reason+strings.TrimSpace(text))
	} else if r.needsDetail && !awaitsTrace {
		if at := f.detail.FindStringSubmatchIndex(both); at != nil {
			firstGroup := at[2+max(slices.IndexFunc(at[2:], func(i int) bool { return i >= 0 }), 0)]
			r.setDetail(textOf(f.detail, both, ": "), both[max(firstGroup, 0):])
			text = both[max(at[1], len(both)-len(text)):]
		}
	}
	if r.needsDetail || !r.needsFrame {
		return
	}
	switch {
	case f.framesEnd != nil && f.framesEnd.MatchString(text):
		r.needsFrame = false
	case r.isBeforeFrames:
		r.isBeforeFrames = !f.framesAfter.MatchString(text)
	default:
		for _, m := range f.frame.FindAllStringSubmatch(text, -1) {
			if name := join(m[1:], ":"); f.library == nil || !f.library.MatchString(name) {
				if r.Kind == GoRuntimeError {
					name = path.Base(name)
				}
				r.Frame, r.needsFrame = name, false
				return
			}
		}
	}
}

// setDetail completes the message. reason is the text from the start of the detail on.
func (r *Record) setDetail(detail, reason string) {
	f := r.form
	if f.undecided != nil && f.undecided.MatchString(reason) {
		r.detail, r.reason = detail, reason
		return
	}
	r.needsDetail = false
	if f.topFrameLast {
		r.Frame = textOf(f.frame, r.withoutPrefix(r.frameLine), "")
		r.needsFrame = false
	}
	switch {
	case f.orderly != nil && f.orderly.MatchString(detail): // it reports no failure
	case f.lostNode != nil && f.lostNode.MatchString(reason): // nor does this
	case f.detailOnly:
		r.Message = detail
	default:
		r.Message = join([]string{r.Message, detail}, ": ")
	}
}

// withoutPrefix removes the prefix of the first line from another line, if that has it too. The
// numbers in the prefix may differ.
func (r *Record) withoutPrefix(line string) string {
	const digits = "0123456789"
	for prefix, rest := r.prefix, line; ; prefix, rest = prefix[1:], rest[1:] {
		if after := strings.TrimLeft(prefix, digits); after != prefix {
			prefix, rest = after, strings.TrimLeft(rest, digits)
		}
		if prefix == "" {
			return rest
		}
		if rest == "" || prefix[0] != rest[0] {
			return line
		}
	}
}

// textOf returns the groups of the first match of expr in text, joined by separator.
func textOf(expr *regexp.Regexp, text, separator string) string {
	if m := expr.FindStringSubmatch(text); m != nil {
		return join(m[1:], separator)
	}
	return ""
}

// join joins the parts that are not empty.
func join(parts []string, separator string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}
