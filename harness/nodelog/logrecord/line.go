package logrecord

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
)

// Line is a line of a log, split into its parts. If the line is neither JSON nor logfmt, Message
// holds the whole line.
type Line struct {
	Timestamp string // the line's own timestamp
	Level     Level
	Message   string
	Fields    []Field
}

// Field is a further part of a structured line.
type Field struct{ Name, Value string }

// Level is the severity of a line. It is empty if it is not known.
type Level string

// The levels, from the lowest to the highest.
const (
	Debug Level = "debug"
	Info  Level = "info"
	Warn  Level = "warn"
	Error Level = "error"
	Fatal Level = "fatal"
)

// levelNames has the spellings of each level. Some loggers cut them to a fixed width.
var levelNames = map[Level][]string{
	Debug: {"d", "trace", "debug", "dbg", "dbug", "debu"},
	Info:  {"i", "info", "inf", "information", "notice", "noti", "note"},
	Warn:  {"w", "warn", "warning", "wrn", "warni"},
	Error: {"e", "error", "err", "erro", "eror", "severe", "sever"},
	Fatal: {"f", "c", "fatal", "fata", "ftl", "panic", "pani", "dpanic", "crit", "critical", "emer",
		"emerg", "emergency"},
}

var (
	logfmtField = regexp.MustCompile(`^([\w.@/-]+)=("(?:[^"\\]|\\.)*"|[^\s"]*)(?:\s+|$)`)
	// plainLevel matches a level that stands out from the text.
	plainLevel = regexp.MustCompile(`^([IWEF])\d{4,8} |` + // glog
		`\d ([DIWEC]) (?:\|| ?[A-Z]+ )|` + // capnslog, and MongoDB before 4.4
		`\b([A-Z]{3,9})\b|\[(\w\w+|[DIWEF]) *\]|<(\w{3,})>|\t([a-z]+)\t|\blevel=(\w+)|` +
		`^(?:\d[\d:.,/TZ +-]+ )?(\w+)(?: error)?[:\t]`) // the first word after the time
)

// Parse splits a line into its parts. Fields keep their order.
func Parse(line string) Line {
	fields := jsonFields(line)
	if fields == nil {
		fields = logfmtFields(line)
	}
	if fields == nil {
		return Line{Level: levelInText(line), Message: line}
	}
	var r Line
	for _, f := range fields {
		hasName := func(names ...string) bool { return slices.Contains(names, strings.ToLower(f.Name)) }
		switch {
		case r.Timestamp == "" && hasName("time", "ts", "timestamp", "@timestamp"):
			r.Timestamp = f.Value
		case r.Level == "" && levelOf(f.Value) != "" &&
			hasName("level", "lvl", "severity", "@level", "levelname", "log.level", "s"):
			r.Level = levelOf(f.Value)
		case r.Message == "" && hasName("msg", "message", "@message", "ev"):
			r.Message = f.Value
		case strings.HasPrefix(line, raftevent.TracePrefix) && hasName("t"): // time since the start
			ns, _ := strconv.ParseFloat(f.Value, 64)
			r.Timestamp = fmt.Sprintf("start+%.3f", ns/1e9)
		default:
			r.Fields = append(r.Fields, Field{f.Name, cmp.Or(f.Value, `""`)})
		}
	}
	return r
}

// Readable returns a structured line as level, message and fields, and any other line as it is.
func Readable(line string) string {
	r := Parse(line)
	if r.Message == line || r.Level == "" {
		return line
	}
	text := fmt.Sprintf("%-5s %s ", r.Level, r.Message)
	for _, f := range r.Fields {
		text += " " + f.Name + "=" + f.Value
	}
	return strings.TrimSpace(strings.ReplaceAll(text, "\n", `\n`))
}

// jsonFields returns the members of a JSON object, or nil if the line is anything else. If
// raftcheck has truncated the line, it returns the complete members, followed by a field "rest"
// with the remaining text.
func jsonFields(line string) (fields []Field) {
	isComplete := json.Valid([]byte(line))
	dec := json.NewDecoder(strings.NewReader(line))
	first, _ := dec.Token()
	mayBeJSON := isComplete || strings.Contains(line, "…")
	if first != json.Delim('{') || !mayBeJSON {
		return nil
	}
	end := dec.InputOffset()
	for dec.More() {
		key, _ := dec.Token()
		name, ok := key.(string)
		var raw json.RawMessage
		if !ok || dec.Decode(&raw) != nil {
			break
		}
		value := string(raw)
		_ = json.Unmarshal(raw, &value) // any value but a string stays as it was written
		fields = append(fields, Field{name, value})
		end = dec.InputOffset()
	}
	if !isComplete && fields != nil {
		fields = append(fields, Field{"rest", strings.TrimLeft(line[end:], ", ")})
	}
	return fields
}

// logfmtFields returns the fields of a line that consists of name=value pairs, or else nil.
func logfmtFields(line string) (fields []Field) {
	for line != "" {
		m := logfmtField.FindStringSubmatch(line)
		if m == nil {
			return nil
		}
		if text, err := strconv.Unquote(m[2]); err == nil && m[2][0] == '"' {
			m[2] = text
		}
		fields = append(fields, Field{m[1], m[2]})
		line = line[len(m[0]):]
	}
	return fields
}

// levelInText returns the first level that the beginning of a plain line names, or "".
func levelInText(line string) Level {
	const prefix = 100
	for _, m := range plainLevel.FindAllStringSubmatch(line[:min(len(line), prefix)], -1) {
		if level := levelOf(cmp.Or(m[1:]...)); level != "" {
			return level
		}
	}
	return ""
}

// levelOf returns the level for a logger's name of it, or "".
func levelOf(name string) Level {
	name = strings.ToLower(name)
	for level, names := range levelNames {
		if slices.Contains(names, name) {
			return level
		}
	}
	return ""
}

// WithoutTime removes the time stamp that a container engine puts before a line.
func WithoutTime(line []byte) []byte {
	stamp, rest, found := bytes.Cut(line, []byte(" "))
	isRFC3339 := len(stamp) >= 20 && stamp[0] == '2' && stamp[10] == 'T'
	if found && isRFC3339 {
		return rest
	}
	return line
}
