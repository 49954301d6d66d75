package check

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/check/internal/phrase"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/limit"
)

// timedAlarms returns the first alarms of a node in the history that no fault excuses. messages has
// the lines that follow alarms in the node's log.
func timedAlarms(
	in *Input, patterns *alarm.Set, node string, messages map[string]string,
) (found []Finding) {
	for _, o := range timeline.Observed(in.History, alarm.Observation) {
		p, at := patterns.Named(o.Pattern), o.Op.Time
		if o.Op.Node != node || p == nil || in.timeline().ExcusesAlarm(node, p.Kind, at) {
			continue
		}
		found = append(found, Finding{
			Class: string(p.Class), Node: node, Ops: []int64{o.Op.Index}, Time: at,
			Text: fmt.Sprintf("%s printed at %s: %s%s\n  No injected fault excuses this match of the "+
				"pattern %s. %s", node, phrase.Time(at), o.Line, messages[o.Line], p.Name,
				describeFaultsInForce(in, at)),
		})
		if len(found) == limit.LogAlarms.Value() {
			break
		}
	}
	return found
}
