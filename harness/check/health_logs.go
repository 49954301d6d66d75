package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/observe/antithesis"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// logAlarm is a line of a log that reports a crash, or a bug that nothing excuses.
type logAlarm struct {
	Finding
	line  string // the beginning of the line, without a time stamp
	crash bool
}

// scannedLog is what a node's log says about its health.
type scannedLog struct {
	alarms []logAlarm
	// messages has the second line of timed alarms whose first line ends with a colon, by first line.
	messages map[string]alarmMessage
	// incomplete says that raftcheck cut a part out of the log, and may have lost alarms with it.
	incomplete bool
	// unreadable is the notice that the node's assertions could not be read, or "".
	unreadable string
}

// alarmMessage is the second line of an alarm.
type alarmMessage struct {
	text   string // begins with a space
	varies bool   // later alarms had other numbers in it
}

// maxMessages bounds the size of [scannedLog.messages].
const maxMessages = 1000

// scanLog finds the crashes and the first certain alarms in the log of a node. For an error of Go's
// runtime, the finding also names the function at the top of the stack trace.
func scanLog(
	ctx context.Context, dir fs.FS, patterns *alarm.Set, node string,
) (log scannedLog, err error) {
	var unfinished string
	var top alarm.TopFrame
	var certain alarmQuota
	log.messages = map[string]alarmMessage{}
	cutNotice := fmt.Appendf(nil, `{"seq":1,"node":%q,"ev":%q`, node, nodelog.CutEvent)
	err = nodelog.Read(ctx, dir, node, func(n int, line []byte) bool {
		text, found := alarm.WithoutTime(line), patterns.Find(line)
		p := found.Pattern
		if p != nil && len(found.Text) < len(bytes.TrimRight(text, "\r")) {
			line = found.Text // a finding quotes only the beginning of a line
		}
		if unfinished != "" {
			log.addMessage(unfinished, alarm.Quote(text))
			unfinished = ""
		}
		if p != nil && p.Kind == alarm.Certain &&
			!certain.admits(Finding{Class: string(p.Class), Log: quoteLogLine(n, line)}) {
			return true // no fault excuses the earlier alarms
		}
		switch {
		case p != nil && p.Kind.Timed():
			if bytes.HasSuffix(text, []byte(":")) {
				unfinished = alarm.Quote(line)
			}
		case p != nil:
			log.alarms = append(log.alarms, logAlarm{
				Finding{Class: string(p.Class), Node: node, Log: quoteLogLine(n, line)},
				fmt.Sprintf("%.200s", bytes.TrimSpace(text)), p.Kind == alarm.Crash})
			top = alarm.TopFrameAfter(text)
		case bytes.Contains(line, cutNotice):
			log.incomplete = log.incomplete || !bytes.Contains(line, []byte(alarm.Kept))
			top = alarm.TopFrame{}
		case bytes.HasPrefix(line, []byte(antithesis.Unreadable)) && patterns.Named("antithesis") != nil:
			log.unreadable = node + ": " + alarm.Quote(line)
		default:
			if function := top.Next(text); function != "" {
				log.alarms[len(log.alarms)-1].Log.Line += function
			}
		}
		return true
	})
	for i := range log.alarms {
		a := &log.alarms[i]
		a.Text = alarmSummary(a.Finding) + a.Log.evidence(node)
	}
	if why := context.Cause(ctx); why != nil && errors.Is(err, why) {
		err = errors.New(OutOfTime(why))
	}
	return log, err
}

// addMessage notes the line that followed an alarm. If the same alarm had different messages, it is
// not known which message belongs to an alarm in the history, so the first is kept only if all
// have the same pattern.
func (l *scannedLog) addMessage(first, message string) {
	switch earlier, known := l.messages[first]; {
	case known && earlier.text != " "+message:
		l.messages[first] = alarmMessage{}
		if cause.Stable(message) == cause.Stable(earlier.text) {
			l.messages[first] = alarmMessage{text: earlier.text, varies: true}
		}
	case !known && len(l.messages) < maxMessages:
		l.messages[first] = alarmMessage{text: " " + message}
	}
}

// quoteLogLine returns the quote of line n of a log.
func quoteLogLine(n int, line []byte) *LogQuote {
	return &LogQuote{Number: n,
		Line: cause.Excerpt(tail.WithoutColour(string(bytes.TrimSpace(line))))}
}

// logsWereCut returns the reason for an Unknown if raftcheck cut the middle out of some logs.
func logsWereCut(nodes []string) string {
	return fmt.Sprintf("the middle of the log of %s was cut out, and a violation may have been in "+
		"it; raise --node-log-limit, or set it to 0", phrase.List(nodes))
}
