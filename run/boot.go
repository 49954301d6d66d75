package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// handleFailedBoot takes the error of a run, and returns the error that remains. If the cluster did
// not start although it must, the history says so instead. The exception is a boot that the closed
// network can explain, which it cannot if the same builds have started on such a network before.
func (r *activeRun) handleFailedBoot(ctx context.Context, err error, h history.Header) error {
	boot, ok := errors.AsType[*harness.BootError](err)
	if !ok {
		return err
	}
	filtered := *boot
	filtered.Text, filtered.Tail = r.secrets.Text(boot.Text), r.secrets.Text(boot.Tail)
	r.ending.Boot = &filtered
	_, wasRefused := errors.AsType[*outside.Error](err)
	if !r.MustServe || ctx.Err() != nil || wasRefused && !r.HasStarted {
		return err
	}
	return r.recordFailedBoot(h, boot)
}

// recordFailedBoot writes the history of a cluster that did not start. The run is then checked,
// reported and replayed like any other run that broke a promise.
func (r *activeRun) recordFailedBoot(h history.Header, boot *harness.BootError) error {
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
	for line := range strings.Lines(boot.Tail) {
		lines = append(lines, strings.TrimSpace(line))
	}
	value, err := json.Marshal(map[string]any{"line": boot.Text,
		"lines": lines})
	if err != nil {
		return err
	}
	return rec.Append(history.Op{Process: history.Observer, Type: history.Info,
		F: timing.BootObservation, Node: string(boot.Node), Value: value})
}
