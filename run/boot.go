package run

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// mayNeedOtherHosts reports whether the closed network can explain the error of a failed boot. It
// cannot if the same builds have started on such a network before.
func (r *activeRun) mayNeedOtherHosts(err error) bool {
	_, wasRefused := errors.AsType[*outside.Error](err)
	return wasRefused && !r.Machine.HasStarted(r.System, r.nodes)
}

// recordFailedBoot writes the history of a cluster that did not start. The run is then checked,
// reported and replayed like any other run that broke a promise.
func (r *activeRun) recordFailedBoot(h history.Header) error {
	nodes := make([]sut.Node, r.NodeCount())
	for i := range nodes {
		nodes[i].ID = sut.NodeID(fmt.Sprintf("n%d", i+1))
	}
	h.Started = r.began.UTC()
	rec, err := r.openHistory(h, nodes)
	if err != nil {
		return err
	}
	var lines []string
	for line := range strings.Lines(r.bootErr.Tail) {
		lines = append(lines, strings.TrimSpace(line))
	}
	value, err := json.Marshal(map[string]any{"line": r.bootErr.Text,
		"lines": lines})
	if err != nil {
		return err
	}
	return rec.Append(history.Op{Process: history.Observer, Type: history.Info,
		F: timing.BootObservation, Node: string(r.bootErr.Node), Value: value})
}
