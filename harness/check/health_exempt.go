package check

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// exemptCrashes collects the exits and alarms that are not findings, because an exemption applies:
// for example, a disk fault explains them.
type exemptCrashes struct {
	nodes   []string // their names are masked in messages
	notices notice.List
	// loggedExits has the history indices of the exits whose crash reports are in a log.
	loggedExits []int64
}

// injectedError matches the errors that disk faults cause.
var injectedError = regexp.MustCompile(`(?i)input/output error|no space left on device`)

func (e *exemptCrashes) add(exemption string, f Finding) {
	m := cause.Messages([]cause.Finding{f.causeFinding()}, e.nodes)[0]
	if injectedError.MatchString(m.Pattern) { // the error text depends on the call that failed
		m.Pattern = m.WithoutError()
	}
	e.notices.Add(notice.Notice{Exemption: exemption, Node: f.Node, Time: f.Time, Count: 1,
		Message: cmp.Or(m.Pattern, f.Class), Example: cmp.Or(m.Quote, f.Class)})
}

// details returns the value of [Result.Details].
func (e *exemptCrashes) details() json.RawMessage {
	if len(e.notices) == 0 {
		return nil
	}
	return encodeDetails(notice.ExemptCrashes{Exempt: e.notices})
}

// addExits adds the exempt exits, unless a crash report describes them better. Call it after the
// logs have been read.
func (e *exemptCrashes) addExits(in *Input) {
	for _, o := range timeline.Observed(in.History, logalarm.BootRestart) {
		if o.Crashes == 0 { // otherwise the log has a crash report
			e.add(timeline.BootRestart, deathFinding(in, timeline.Exit{Observation: o}))
		}
	}
	for _, x := range in.visibleExits() {
		if x.Exemption != "" && !slices.Contains(e.loggedExits, x.Op.Index) {
			if x.Code == 0 {
				x.Lines = nil // the last line of an orderly shutdown depends on chance
			}
			if i := slices.IndexFunc(x.Lines, injectedError.MatchString); i >= 0 {
				x.Lines = x.Lines[:i+1] // later lines are about the shutdown
			}
			e.add(x.Exemption, deathFinding(in, x))
		}
	}
}
