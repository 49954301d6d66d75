package models

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// longForkChecker checks reads of several keys, each of which is written once. Of two reads of the
// same keys, one read must have seen all the writes that the other read saw. Otherwise the writes
// became visible in two orders, which no snapshot allows.
var longForkChecker = opcheck.Checker{ID: "long fork",
	Property: "everybody sees writes in one order",
	Evaluate: checkLongForks}

// keysRead is a read of several keys.
type keysRead struct {
	*opcheck.Operation
	steps      []payload.Step // sorted by key
	writesSeen int            // how many of the keys had been written
}

func (read *keysRead) describe() string {
	var parts []string
	for _, st := range read.steps {
		parts = append(parts, opcheck.Short(st.Key)+"="+opcheck.Short(st.Value))
	}
	return strings.Join(parts, ", ")
}

func checkLongForks(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	var groups opcheck.ByKey[[]*keysRead] // by the keys that are read
	reads := 0
	for c := range ev.All() {
		if c.Outcome != history.Ok {
			continue
		}
		read := &keysRead{Operation: c}
		if err := json.Unmarshal(c.Response, &read.steps); err != nil {
			return "", c.Errorf("%.60s is not a transaction", c.Response)
		}
		if len(read.steps) < 2 || read.steps[0].F != "r" {
			continue
		}
		slices.SortFunc(read.steps, func(a, b payload.Step) int { return cmp.Compare(a.Key, b.Key) })
		name := ""
		for _, st := range read.steps {
			name += st.Key + "\n"
			if string(st.Value) != "null" {
				read.writesSeen++
			}
		}
		all := groups.Of(name)
		*all = append(*all, read)
		reads++
	}
	for _, group := range groups.All {
		all := *group
		slices.SortStableFunc(all,
			func(a, b *keysRead) int { return cmp.Compare(a.writesSeen, b.writesSeen) })
		for i := 1; i < len(all); i++ {
			a, b := all[i-1], all[i]
			key, other := missedBy(a, b)
			if key == "" {
				continue
			}
			f := opcheck.FindingOf(class.LongFork, b.Operation,
				[]*opcheck.Operation{a.Operation, b.Operation},
				"One read saw the write of %s but not of %s, and another read saw the reverse, although "+
					"all reads must see writes in the same order.\nOne read returned %s.\nThe other "+
					"returned %s.",
				"key "+opcheck.Short(key), "key "+opcheck.Short(other), a.describe(), b.describe())
			f.Key, f.Node = key, ""
			ev.Add(f)
		}
	}
	ev.Result.Summary = fmt.Sprintf("%s of %s of keys", phrase.Count(reads, "read"),
		phrase.Count(len(groups.All), "group"))
	if reads == 0 {
		untested = ev.Untested(errNoMultiKeyRead)
	}
	return untested, nil
}

// missedBy returns a key whose write a saw and b did not, and a key for which it is the other way
// round. Both are "" unless both exist.
func missedBy(a, b *keysRead) (key, other string) {
	for i := range a.steps {
		aSaw, bSaw := string(a.steps[i].Value) != "null", string(b.steps[i].Value) != "null"
		switch {
		case aSaw && !bSaw:
			key = a.steps[i].Key
		case bSaw && !aSaw:
			other = a.steps[i].Key
		}
	}
	if other == "" {
		return "", ""
	}
	return key, other
}
