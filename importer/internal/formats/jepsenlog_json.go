package formats

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// jsonLogLine is a line of the log that Jepsen writes with --logging-json. Message is what the text
// log has in that line.
type jsonLogLine struct {
	Message string `json:"message"`
	Logger  string `json:"logger_name"`
}

// isJepsenJSONLog reports whether head is the start of a Jepsen log in JSON. A line from one of
// Jepsen's loggers is enough, since the setup of a test may fill head before the first operation is
// logged.
func isJepsenJSONLog(head []byte) bool {
	for text := range bytes.Lines(head) {
		var line jsonLogLine
		if json.Unmarshal(text, &line) == nil &&
			(strings.HasPrefix(line.Logger, "jepsen.") || matchOperation([]byte(line.Message)) != nil) {
			return true
		}
	}
	return false
}

// newJepsenJSONLogReader is like [newJepsenLogReader], for a log in JSON.
func newJepsenJSONLogReader(in io.Reader, skip func(line int)) *jepsenLogReader {
	r := newJepsenLogReader(in, skip)
	r.lines.Split(scanMessages)
	return r
}

// scanMessages is a [bufio.SplitFunc] that returns the message of each line, without line breaks.
// Plain text, such as a warning of the JVM, is returned unchanged.
func scanMessages(data []byte, atEOF bool) (advance int, message []byte, err error) {
	advance, text, err := bufio.ScanLines(data, atEOF)
	if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return advance, text, err
	}
	var line jsonLogLine
	if err := json.Unmarshal(text, &line); err != nil {
		if data[advance-1] != '\n' {
			return 0, nil, ednjson.ErrTruncated
		}
		return 0, nil, fmt.Errorf("this is not a line of Jepsen's JSON log: %w", err)
	}
	return advance, []byte(strings.NewReplacer("\r", " ", "\n", " ").Replace(line.Message)), nil
}
