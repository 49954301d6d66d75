package runreport

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

const (
	// errorsSettle is how long a node may go on logging errors after a heal or a restart. After that
	// time, an error is persistent if its first and last lines are at least errorsSettle apart.
	errorsSettle = 500 * time.Millisecond
	// An error has stopped if its process went on without logging it for longer than errorsStop, and
	// for longer than twice the longest gap between its lines.
	errorsStop = 2 * time.Second
	// maxErrorMessages bounds the distinct messages that are followed in a run.
	maxErrorMessages = 1000
)

// errorSeries describes the lines in which one process logged the same message while no fault was
// active and no member was down.
type errorSeries struct {
	notice.Notice
	firstLine        string
	level            logrecord.Level
	last, longestGap time.Duration
	processEnd       time.Duration
}

func (s *errorSeries) isPersistent(t *timeline.Timeline) bool {
	span := timeline.Interval{From: s.Time, To: s.last}
	// Correct stores warn about slow requests and late heartbeats for as long as they lack CPU time.
	mayBeLoad := s.level == logrecord.Warn && t.BusyTime(span) > span.Length()/3
	hasStopped := s.processEnd-s.last > max(errorsStop, 2*s.longestGap)
	return span.Length() >= errorsSettle && !mayBeLoad && !hasStopped
}

// persistentErrors returns the errors that no node logged before the first fault, and that some
// process kept logging after a heal.
func (r *Report) persistentErrors(
	dir fs.FS, h *history.History, t *timeline.Timeline,
) (found notice.List) {
	patterns, err := logalarm.Parse(h.Header.Alarms)
	if dir == nil || len(t.Faults) == 0 || err != nil { // the checker of node health reports err
		return nil
	}
	// Many errors appear only under load, so lines count only until the final reads.
	workEnd := min(timeline.Phase(h, "final"), h.Ops.End())
	states := map[string][]timeline.Span{}
	for _, node := range t.Nodes {
		states[node] = t.States(node)
	}
	usual := map[string]bool{} // the messages before the first fault
	series := map[string]*errorSeries{}
	for _, node := range t.Nodes {
		reader := logrecord.Reader{Loggers: true}
		for at, raw := range logtimes.Lines(dir, node, r.Run.Started) {
			if at > workEnd || bytes.HasPrefix(raw, []byte(raftevent.TracePrefix)) {
				continue
			}
			isBeforeFaults := at < t.Faults[0].Asked
			justBefore := timeline.Interval{From: at - errorsSettle, To: at}
			if !isBeforeFaults && !t.IsUndisturbed(node, justBefore) {
				continue
			}
			record := reader.Next(raw)
			if !isError(record, raw, patterns) {
				continue
			}
			line := record.Message
			lastAbsence := absenceBehind(states, node, line, at)
			peerWasJustAbsent := lastAbsence > 0 && at-lastAbsence < errorsStop
			if !isBeforeFaults && peerWasJustAbsent {
				continue
			}
			message := cause.Stable(line, t.Nodes...)
			end := min(t.ProcessEnd(node, at), workEnd)
			// lastAbsence is in the key, so that each absence of a peer starts a new series.
			key := fmt.Sprint(node, end, message, lastAbsence)
			switch s := series[key]; {
			case s != nil:
				s.Count++
				s.longestGap = max(s.longestGap, at-s.last)
				s.last = at
			case len(series)+len(usual) >= maxErrorMessages: // follow no further messages
			case isBeforeFaults:
				usual[message] = true
			default:
				series[key] = &errorSeries{firstLine: line, level: record.Level, last: at, processEnd: end,
					Notice: notice.Notice{Message: message, Node: node, Time: at, Count: 1}}
			}
		}
	}
	for _, key := range collect.SortedKeys(series) {
		if s := series[key]; s.isPersistent(t) && !usual[s.Message] {
			s.Example = cause.Readable(s.firstLine)
			s.Alarm = alarmFor(s.firstLine, s.Message)
			found.Add(s.Notice)
		}
	}
	slices.SortStableFunc(found, func(a, b notice.Notice) int { return cmp.Compare(a.Time, b.Time) })
	return found
}

// isError reports whether the record of a line has the level of a warning or above; stores such as
// etcd log most errors as warnings. Alarms, and lines that the system file ignores, do not count.
func isError(r *logrecord.Record, line []byte, patterns *logalarm.Set) bool {
	if r == nil || r.Message == "" || r.Level == "" {
		return false
	}
	isLogged := r.Kind == logrecord.Logged || r.Kind == logrecord.LastWords
	return isLogged && !patterns.Ignores(line) && patterns.Find(line).Pattern == nil
}

var (
	// peerTrouble matches what nodes log about a peer that they cannot reach, or that asks for votes.
	peerTrouble = regexp.MustCompile(`(?i)\bdial|connect|unreachable|no route|no such host|` +
		`broken pipe|i/o timeout|heartbeat|failed to contact|\b(reject|den[iy]|ignor|refus).*vote|` +
		`vote.*\b(reject|denied|not granted)`)
	nodeName = regexp.MustCompile(`\w+`)
)

// absenceBehind looks for an absent peer that may explain a line, which node logged at the given
// time. It returns when the latest such absence ended, or 0. A peer is absent while it is down, cut
// off or removed. If the line names peers, only they and the node itself count. Otherwise all nodes
// count, but only if the line is about a connection or a vote.
func absenceBehind(
	states map[string][]timeline.Span, node, line string, at time.Duration,
) (last time.Duration) {
	peers := slices.DeleteFunc(nodeName.FindAllString(line, -1), func(word string) bool {
		return word == node || states[word] == nil
	})
	if len(peers) > 0 {
		peers = append(peers, node) // either side may have been absent
	} else if peerTrouble.MatchString(line) {
		peers = collect.SortedKeys(states)
	}
	for _, peer := range peers {
		for _, s := range states[peer] {
			isSpare := s.State == timeline.Outside && s.From <= 0
			if s.From <= at && s.State >= timeline.Cut && !isSpare {
				last = max(last, min(s.To, at))
			}
		}
	}
	return last
}

// phraseOfWords matches words that need no escaping in a log, a regular expression or YAML.
var phraseOfWords = regexp.MustCompile(`\pL{2,}( \pL+)*`)

// alarmFor returns the setting that makes a line an alarm, or "" if the line has no words. Its
// pattern consists of the phrases of message, which is the result of [cause.Stable] for the line.
func alarmFor(line, message string) string {
	var phrases []string
	longest := ""
	for _, phrase := range phraseOfWords.FindAllString(message, -1) {
		if _, rest, ok := strings.Cut(line, phrase); ok {
			phrases = append(phrases, phrase)
			line = rest
			if len(phrase) > len(longest) {
				longest = phrase
			}
		}
	}
	if longest == "" {
		return ""
	}
	return fmt.Sprintf("alarms: {patterns: [{name: '%s', match: '%s', excusable: true}]}",
		strings.ToLower(longest), strings.Join(phrases, ".*"))
}
