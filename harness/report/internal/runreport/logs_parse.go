package runreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"github.com/raftcheck/raftcheck/internal/observe/raftevent"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// logRecord is a line of a log, split into its parts. If the line is neither JSON nor logfmt,
// Message holds the whole line.
type logRecord struct {
	Timestamp string // the line's own timestamp
	// Level is "debug", "info", "warn", "error" or "fatal", or empty if it is not known.
	Level   string
	Message string
	Fields  []logField
}

type logField struct{ Name, Value string }

var (
	logfmtField = regexp.MustCompile(`^([\w.@/-]+)=("(?:[^"\\]|\\.)*"|[^\s"]*)(?:\s+|$)`)
	// plainLevel matches a level that stands out from the text: a word in capitals, in brackets or
	// at the start before a colon, or the letter that begins a line of glog.
	plainLevel = regexp.MustCompile(`^([IWEF])\d{4,8} |\b([A-Z]{3,8})\b|\[(\w+)\]|^(\w+)(?: error)?:`)
)

// parseLogLine splits a line into its parts. Fields keep their order.
func parseLogLine(line string) logRecord {
	fields := jsonFields(line)
	if fields == nil {
		fields = logfmtFields(line)
	}
	if fields == nil {
		return logRecord{Level: levelInText(line), Message: line}
	}
	var r logRecord
	for _, f := range fields {
		hasName := func(names ...string) bool { return slices.Contains(names, strings.ToLower(f.Name)) }
		switch {
		case r.Timestamp == "" && hasName("time", "ts", "timestamp", "@timestamp"):
			r.Timestamp = f.Value
		case r.Level == "" && hasName("level", "lvl", "severity", "@level") && levelOf(f.Value) != "":
			r.Level = levelOf(f.Value)
		case r.Message == "" && hasName("msg", "message", "@message", "ev"):
			r.Message = f.Value
		case strings.HasPrefix(line, raftevent.TracePrefix) && hasName("t"): // since the process began
			ns, _ := strconv.ParseFloat(f.Value, 64)
			r.Timestamp = fmt.Sprintf("start+%.3f", ns/1e9)
		default:
			r.Fields = append(r.Fields, logField{f.Name, cmp.Or(f.Value, `""`)})
		}
	}
	return r
}

// readableLogLine returns a structured line as level, message and fields, and any other line as it
// is.
func readableLogLine(line string) string {
	r := parseLogLine(line)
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
func jsonFields(line string) (fields []logField) {
	isComplete := json.Valid([]byte(line))
	dec := json.NewDecoder(strings.NewReader(line))
	first, _ := dec.Token()
	if first != json.Delim('{') || !isComplete && !strings.Contains(line, "…") {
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
		fields, end = append(fields, logField{name, value}), dec.InputOffset()
	}
	if !isComplete && fields != nil {
		fields = append(fields, logField{"rest", strings.TrimLeft(line[end:], ", ")})
	}
	return fields
}

// logfmtFields returns the fields of a line that consists of name=value pairs, or else nil.
func logfmtFields(line string) (fields []logField) {
	for line != "" {
		m := logfmtField.FindStringSubmatch(line)
		if m == nil {
			return nil
		}
		if text, err := strconv.Unquote(m[2]); err == nil && m[2][0] == '"' {
			m[2] = text
		}
		fields, line = append(fields, logField{m[1], m[2]}), line[len(m[0]):]
	}
	return fields
}

// levelInText returns the first level that the beginning of a plain line names, or "".
func levelInText(line string) string {
	const prefix = 80
	for _, m := range plainLevel.FindAllStringSubmatch(line[:min(len(line), prefix)], -1) {
		if level := levelOf(cmp.Or(m[1:]...)); level != "" {
			return level
		}
	}
	return ""
}

// levelOf returns the [logRecord.Level] for a logger's name of a level, or "".
func levelOf(name string) string {
	switch strings.ToLower(name) {
	case "trace", "debug", "dbg":
		return "debug"
	case "i", "info", "inf", "notice":
		return "info"
	case "w", "warn", "warning", "wrn":
		return "warn"
	case "e", "error", "err", "severe":
		return "error"
	case "f", "fatal", "panic", "dpanic", "crit", "critical":
		return "fatal"
	}
	return ""
}
