package check

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// unparsedNotes returns a note on the first status that had a field which could not be parsed.
func unparsedNotes(in *Input) []string {
	for _, o := range timeline.Observed(in.History, "status") {
		if o.Unparsed != "" && o.Op.Group == timeline.GroupOf(in.History) {
			return []string{fmt.Sprintf("At %s, the status of %s had %s, which raftcheck cannot parse, "+
				"so it checked only the other fields.", phrase.Time(o.Op.Time), o.Op.Node, o.Unparsed)}
		}
	}
	return nil
}

// unparsedAtEnd returns a reason for an Unknown verdict if a field of a final status could not be
// parsed. Such a field, like an index of -1, may be the only sign that a replica lost its log.
func unparsedAtEnd(in *Input) reason.Error {
	for _, o := range timeline.Observed(in.History, "final_status") {
		if o.Unparsed != "" {
			return reason.Error{Code: "a final status could not be parsed",
				Text: fmt.Sprintf("the final status of %s has %s, which raftcheck cannot parse, so it is "+
					"unknown whether the node caught up; check the node's log, or let the status report 0 "+
					"for a value that stands for none", o.Op.Node, o.Unparsed)}
		}
	}
	return reason.Error{}
}

// unusedGroupLacksLeader returns a reason for an Unknown verdict if the Raft group of in got no
// requests, and lost its leader for good. That proves no outage, since some stores elect the leader
// of an idle group only when a request arrives.
func unusedGroupLacksLeader(in *Input) reason.Error {
	final := timeline.Observed(in.History, "final_status")
	hadLeader := len(in.timeline().Reigns) > 0
	endsWithoutLeader := len(final) > 0 &&
		!slices.ContainsFunc(final, func(o observation) bool { return topology.Leads(o.Role) })
	if !in.isUnusedGroup() || !hadLeader || !endsWithoutLeader {
		return reason.Error{}
	}
	return reason.Error{Code: "a group without requests had no leader at the end",
		Text: "no node was the leader at the end, and no request tested whether the group still " +
			"serves; check the node logs, or use more keys with --load keys=N",
		BlockedBy: cause.BlockedByOutage}
}
