package check

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/stats"
)

// A time without a success is an outage only if the store was asked properly: on every node that
// might have been the leader, and with requests that could succeed.

// An outageFilter examines an outage that exceeds the limit. It may shorten the outage to the part
// that the requests prove, or set its doubt.
type outageFilter func(in *Input, o *outage, tries []attempt, limit time.Duration)

// tooLarge matches the errors with which stores and proxies reject a request for its size.
var tooLarge = regexp.MustCompile(`(?i)too[ _-]?(large|big)|larger than max`)

// requireEveryNodeAsked is an [outageFilter]: each node that could serve must have received
// requests throughout the outage.
func requireEveryNodeAsked(in *Input, o *outage, tries []attempt, limit time.Duration) {
	calls, _ := in.Calls() // the attempts come from them
	asked, rejection := map[string][]gap{}, ""
	for _, t := range tries {
		if t.To < o.From || t.From > o.To {
			continue
		}
		c := &calls[t.call]
		if text := in.History.Completion(c).Error; tooLarge.MatchString(text) {
			rejection = text
			continue
		}
		node := in.History.Invocation(c).Node
		asked[node] = append(asked[node], t.gap)
	}
	switch part, untried := in.timeline().AskedThroughout(o.gap, asked, longestPause(limit)); {
	case part.Length() > limit:
		o.gap = part
	case rejection != "":
		o.doubt = fmt.Sprintf("but the store rejected requests for their size (%.200s); lower keys or "+
			"value-bytes of --load", rejection)
	default:
		o.doubt = fmt.Sprintf("but %s was not asked throughout, and may have served; raise --rate and "+
			"--concurrency", untried)
	}
}

// requireSecondRequest is an [outageFilter]: a node's outage must consist of more than one request
// without a response. A correct store may lose a request in any election, and at a low rate no
// other request may follow while its client waits.
func requireSecondRequest(_ *Input, o *outage, tries []attempt, limit time.Duration) {
	asked := 0
	for _, t := range tries {
		switch {
		case t.From >= o.To || t.To <= o.From:
		case !t.succeeded:
			asked++
		case t.Length() > longestPause(limit): // this request had to wait, too
			return
		}
	}
	if asked == 1 {
		o.To = o.From
	}
}

// requireClusterOutage is an [outageFilter] for the whole cluster: requests of the same functions
// must have succeeded at some other time, and must have been sent to every node.
func requireClusterOutage(in *Input, o *outage, tries []attempt, limit time.Duration) {
	calls, _ := in.Calls()
	function := func(t attempt) string { return in.History.Invocation(&calls[t.call]).F }
	works := map[string]bool{}
	var during []attempt
	for _, t := range tries {
		if t.succeeded {
			works[function(t)] = true
		}
		if t.From < o.To && o.From < t.To {
			during = append(during, t)
		}
	}
	neverSucceeds := func(t attempt) bool { return !works[function(t)] }
	if possible := slices.DeleteFunc(slices.Clone(during), neverSucceeds); len(possible) > 0 {
		requireEveryNodeAsked(in, o, possible, limit)
		return
	}
	o.doubt = fmt.Sprintf("but none succeeded at any other time either, so the store may not accept "+
		"such requests at all (%.200s); check --load, --op-timeout and the system file",
		leadersError(in, during))
}

// leadersError returns the error of the first attempt on the leader, or else of the first attempt.
func leadersError(in *Input, tries []attempt) string {
	calls, _ := in.Calls()
	first := slices.IndexFunc(tries, func(t attempt) bool {
		return in.timeline().Leader(t.From) == in.History.Invocation(&calls[t.call]).Node
	})
	return in.History.Completion(&calls[tries[max(first, 0)].call]).Error
}

// timeoutDoubt is [describeShortTimeout], computed once for all outages of a run.
func (in *Input) timeoutDoubt() string {
	in.timeout.once.Do(func() { in.timeout.doubt = describeShortTimeout(in) })
	return in.timeout.doubt
}

// describeShortTimeout says that clients did not wait long enough to show an outage, if most
// successes of the run took more than a quarter of the timeout. Otherwise it returns "".
func describeShortTimeout(in *Input) string {
	var config struct {
		Timeout time.Duration `json:"op_timeout_ns"`
	}
	if json.Unmarshal(in.Promises.Config, &config) != nil || config.Timeout == 0 {
		return ""
	}
	calls, _ := in.Calls()
	var latencies []time.Duration
	for i := range calls {
		if c := &calls[i]; c.Outcome == history.Ok {
			latencies = append(latencies, c.To-c.From)
		}
	}
	slices.Sort(latencies)
	if len(latencies) == 0 || stats.Quantile(latencies, 0.5) < config.Timeout/4 {
		return ""
	}
	return fmt.Sprintf("but clients gave up after %v, and the store usually needs %s; raise "+
		"--op-timeout", config.Timeout, milliseconds(stats.Quantile(latencies, 0.5)))
}

// followersRefuse reports whether followers were asked to read, and never served any request.
func followersRefuse(in *Input, calls []history.Call) (asked bool) {
	t := in.timeline()
	for i := range calls {
		c := &calls[i]
		op := in.History.Invocation(c)
		if !t.Follows(op.Node, c.From) || !t.Follows(op.Node, c.From+statusLag) {
			continue
		}
		if c.Outcome == history.Ok && t.Follows(op.Node, c.To+statusLag) {
			return false
		}
		asked = asked || op.OnlyReads()
	}
	return asked
}
