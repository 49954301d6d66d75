package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// logAlarm is a log line that reports a crash or another bug.
type logAlarm struct {
	Finding
	line    string // the beginning of the line, without a time stamp
	isCrash bool   // of the alarms in a log, a fault can explain only crashes
	// hasFunction reports that a function from the stack trace was appended to the quoted line.
	hasFunction bool
}

// scannedLog is what a node's log says about its health.
type scannedLog struct {
	alarms []logAlarm
	// messages maps the first line of a two-line alarm, which ends with a colon, to its second line.
	// The history records only the first line, so [timedAlarms] looks up the rest here.
	messages map[string]alarmMessage
	// incomplete says that raftcheck cut a part out of the log, and may have lost alarms with it.
	incomplete bool
	// assertionError is the notice that the node's assertions could not be read, or "".
	assertionError string
}

// alarmMessage is the second line of an alarm.
type alarmMessage struct {
	text   string // begins with a space
	varies bool   // later alarms had other numbers in it
}

// maxMessages bounds the size of [scannedLog.messages].
const maxMessages = 1000

// scanLog searches the log of a node for alarms. It returns all crashes, and a limited number of
// the alarms that no fault can explain ([logalarm.Certain]). For an error of Go's runtime, the
// finding also names the function at the top of the stack trace.
func scanLog(
	ctx context.Context, dir fs.FS, patterns *logalarm.Set, node string,
) (log scannedLog, err error) {
	var quota alarmQuota
	stream := patterns.Stream()
	log.messages = map[string]alarmMessage{}
	cutNotice := fmt.Appendf(nil, `{"seq":1,"node":%q,"ev":%q`, node, trace.CutEvent)
	err = trace.ReadLog(ctx, dir, node, func(n int, line []byte) bool {
		for _, alarm := range stream.Next(line) {
			log.add(alarm, node, n, line, &quota)
		}
		switch {
		case bytes.Contains(line, cutNotice):
			if keptAlarms := bytes.Contains(line, []byte(logalarm.Kept)); !keptAlarms {
				log.incomplete = true
			}
			stream = patterns.Stream()
		case bytes.HasPrefix(line, []byte(antithesis.Unreadable)) && patterns.Named("antithesis") != nil:
			log.assertionError = node + ": " + logalarm.Quote(line)
		}
		return true
	})
	for i := range log.alarms {
		a := &log.alarms[i]
		a.Text = alarmSummary(a.Finding) + a.Log.evidence(node, a.hasFunction)
	}
	if why := context.Cause(ctx); why != nil && errors.Is(err, why) {
		err = errors.New(OutOfTime(why))
	}
	return log, err
}

// add records an alarm that line n of a node's log contains or amends.
func (l *scannedLog) add(alarm logalarm.Alarm, node string, n int, line []byte, quota *alarmQuota) {
	switch {
	case alarm.Kind.Timed(): // it is in the history
		if alarm.Amends && alarm.Lines == nil {
			l.addMessage(logalarm.Quote(alarm.Text), strings.TrimPrefix(alarm.Rest, " "))
		}
	case alarm.Amends && alarm.Kind == logalarm.Crash:
		a := &l.alarms[len(l.alarms)-1]
		a.Log.Line += alarm.Rest
		a.hasFunction = true
	case !alarm.Amends:
		text := logrecord.WithoutTime(line)
		if len(alarm.Text) < len(bytes.TrimRight(text, "\r")) {
			line = alarm.Text // skip to the match, since a finding truncates a long line
		}
		f := Finding{Class: string(alarm.Class), Node: node, Log: quoteLogLine(n, line)}
		// An alarm beyond the quota is safe to drop: those within it are always reported.
		if isCrash := alarm.Kind == logalarm.Crash; isCrash || quota.admit(f) {
			l.alarms = append(l.alarms,
				logAlarm{Finding: f, line: fmt.Sprintf("%.200s", bytes.TrimSpace(text)), isCrash: isCrash})
		}
	}
}

// addMessage records message as the second line of the alarm that begins with firstLine. If
// the same first line occurs with different messages, they cannot be matched to the alarms in the
// history. The earliest message is then kept if they differ only in details such as numbers;
// otherwise none is kept.
func (l *scannedLog) addMessage(firstLine, message string) {
	earlier, known := l.messages[firstLine]
	switch {
	case !known:
		if len(l.messages) < maxMessages {
			l.messages[firstLine] = alarmMessage{text: " " + message}
		}
	case earlier.text == " "+message: // the same message again
	case cause.Stable(earlier.text) == cause.Stable(message):
		l.messages[firstLine] = alarmMessage{text: earlier.text, varies: true}
	default:
		l.messages[firstLine] = alarmMessage{}
	}
}

func quoteLogLine(n int, line []byte) *LogQuote {
	return &LogQuote{Number: n,
		Line: cause.Excerpt(tail.WithoutColour(string(bytes.TrimSpace(line))))}
}

// cutLogsReason returns the reason for an Unknown if raftcheck cut the middle out of some logs.
func cutLogsReason(nodes []string) string {
	return fmt.Sprintf("the middle of the log of %s was cut out, and a violation may have been in "+
		"it; raise --node-log-limit, or set it to 0", phrase.List(nodes))
}

// unreadLogs returns a note if alarms may have been written where raftcheck did not see them.
func (in *Input) unreadLogs() string {
	const effect = ", so a panic that a node survives would go unnoticed. "
	observed := timeline.Observed(in.History, logalarm.LogFiles)
	for _, o := range observed {
		for _, path := range slices.Sorted(maps.Keys(o.LogFiles)) {
			if why := o.LogFiles[path]; why != "" {
				return fmt.Sprintf("Some lines of %s on %s were not read (%s)%sIf it is a log, make the "+
					"store log less, or to standard error.", path, o.Op.Node, why, effect)
			}
		}
	}
	if len(observed) == 0 && in.Dir != nil && in.logsAreEmpty() {
		return "No node printed anything or kept a log file open" + effect +
			"Make the store log to standard error."
	}
	return ""
}

// logsAreEmpty reports whether no node has printed anything.
func (in *Input) logsAreEmpty() bool {
	hasLines := func(node string) bool {
		log, err := in.Dir.Open(trace.LogPath(node))
		if err != nil {
			return true
		}
		defer log.Close()
		_, err = io.CopyN(io.Discard, log, 1) // the size would be wrong for a compressed log
		return !errors.Is(err, io.EOF)
	}
	return !slices.ContainsFunc(in.nodesWithLogs(), hasLines)
}
