package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
	"github.com/raftcheck/raftcheck/harness/check/internal/phrase"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/internal/limit"
)

// stackFrame matches a call in a stack trace of Go.
var stackFrame = regexp.MustCompile(`^([\w./-]+\.\S+)\([^()]*\)\s*$`)

// logAlarm is a line of a log that reports a crash or a data race.
type logAlarm struct {
	Finding
	line string // the beginning of the line, without a time stamp
}

// scannedLog is what a node's log says about its health.
type scannedLog struct {
	alarms []logAlarm
	// incomplete says that raftcheck cut a part out of the log, and may have lost alarms with it.
	incomplete bool
}

// scanLog finds the crashes and the first data races in the log of a node. For an error of Go's
// runtime, the finding also names the function at the top of the stack trace.
func scanLog(ctx context.Context, dir fs.FS, node string) (log scannedLog, err error) {
	nameless, inHandler, races := false, false, 0
	cutNotice := fmt.Appendf(nil, `{"seq":1,"node":%q,"ev":%q`, node, nodelog.CutEvent)
	err = nodelog.Read(ctx, dir, node, func(n int, line []byte) bool {
		text, class := alarm.WithoutTime(line), alarm.Class(line)
		if class == alarm.DataRace {
			if races++; races > limit.LogAlarms.Value() { // no fault excuses the earlier races
				return true
			}
		}
		switch {
		case class != "":
			log.alarms = append(log.alarms, logAlarm{
				Finding{Class: class, Node: node, Text: quoteLogLine(node, n, line)},
				fmt.Sprintf("%.200s", bytes.TrimSpace(text))})
			nameless = bytes.HasPrefix(text, []byte(alarm.RuntimeError))
			inHandler = bytes.Contains(text, []byte("[recovered"))
		case bytes.Contains(line, cutNotice):
			log.incomplete = log.incomplete || !bytes.Contains(line, []byte(alarm.Kept))
			nameless, inHandler = false, false
		case inHandler: // the stack trace begins with the calls that raised the panic again
			inHandler = !bytes.HasPrefix(text, []byte("panic("))
		case nameless:
			if m := stackFrame.FindSubmatch(text); m != nil && !bytes.HasPrefix(m[1], []byte("runtime.")) {
				log.alarms[len(log.alarms)-1].Text += fmt.Sprintf(", in %.200s", path.Base(string(m[1])))
				nameless = false
			}
		}
		return true
	})
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, cause) {
		err = errors.New(OutOfTime(cause))
	}
	return log, err
}

// quoteLogLine returns a sentence that quotes line n of the log of a node.
func quoteLogLine(node string, n int, line []byte) string {
	return fmt.Sprintf("%s printed in line %d of its log: %.200s", node, n, bytes.TrimSpace(line))
}

// logsWereCut returns the reason for an Unknown if raftcheck cut the middle out of some logs.
func logsWereCut(nodes []string) string {
	return fmt.Sprintf("the middle of the log of %s was cut out, and a violation may have been in "+
		"it; raise --node-log-limit, or set it to 0", phrase.List(nodes))
}
