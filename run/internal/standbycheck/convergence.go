// Package standbycheck checks the read-only standbys of a SQL database; see package [standby].
package standbycheck

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Convergence checks that each standby has the primary's data at the end of a run.
type Convergence struct{}

// Name implements [check.Checker].
func (Convergence) Name() string { return "standbys" }

// Needs returns the checker's [check.Evidence]: empty tables always agree.
func (Convergence) Needs() check.Evidence { return check.AnyWrite }

// Check implements [check.Checker].
func (Convergence) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "standbys converge to the primary's data"}
	var compared, converged, unread []string
	for op := range in.History.Ops.Others() {
		if op.F != standby.Observation {
			continue
		}
		compared = append(compared, op.Node)
		var c standby.Comparison
		switch {
		case json.Unmarshal(op.Value, &c) != nil || c.Error != "":
			res.Notes = append(res.Notes, fmt.Sprintf("The standby %s was not checked, since it could "+
				"not be compared with the primary: %s", op.Node, c.Error))
			res.Code = "a standby could not be compared with the primary"
			res.Reason = fmt.Sprintf("%s (%s); check the node logs", res.Code, c.Error)
		case c.Unmatched == 0:
			converged = append(converged, op.Node)
		// The standby may only be slow. In a cluster that was already running, it may also be busy with
		// the writes of other clients.
		case c.Unchanged < timing.StallLimit(in.Promises.RecoveryLimit) ||
			!rights.In(&in.Promises).SoleUser:
			res.Code = "a standby had not caught up when the run ended"
			res.Reason = fmt.Sprintf("%s: %s; raise --recovery-limit to wait longer", res.Code, c.Example)
			res.Notes = append(res.Notes, lagNote(op.Node, c))
		case in.HadBusyMachine(op.Time-c.Unchanged, op.Time):
			res.Code = "a standby made no progress, but the machine was busy"
			res.Reason = res.Code + "; repeat the run with less load on the machine"
			res.Notes = append(res.Notes, lagNote(op.Node, c))
		default:
			res.Findings = append(res.Findings, stallFinding(op, c))
		}
	}
	for _, node := range in.Promises.Nodes {
		if !in.Promises.Kinds.Of(node).Serves {
			unread = append(unread, node)
		}
	}
	res.Summary = phrase.Count(len(converged), "standby") + " had the primary's data at the end"
	others := slices.DeleteFunc(compared, func(n string) bool { return slices.Contains(converged, n) })
	if len(others) > 0 {
		res.Summary = phrase.List(others) + " did not show the primary's data at the end"
	}
	if len(unread) > 0 {
		res.Summary += "; not checked, since clients do not use them: " + phrase.List(unread)
	}
	numServing := len(in.Promises.Nodes) - len(unread)
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason, res.Code = check.Invalid, res.Findings[0].Summary(), ""
	case in.Promises.Serves != check.OnlyLeader || numServing < 2:
		res.Summary = ""
		res.Skip(`standbys behind a load balancer or with "serves: false" are not checked`, "")
	case res.Reason == "" && len(converged) > 0:
		res.Validity = check.Valid
	case res.Reason == "":
		res.Reason = "the run ended before the standbys could be compared with a primary"
	}
	if res.Validity == check.Unknown && in.Promises.RecoveryLimit == 0 {
		res.Skip("without a recovery limit, a standby may lag for any time", "; "+res.Reason)
	}
	return res
}

// lagNote describes a standby that lacks data, but that may only be slow.
func lagNote(node string, c standby.Comparison) string {
	return fmt.Sprintf("The standby %s lacked the primary's data in %d of %s at the end. The run "+
		"cannot tell whether it is slow or has stopped; check its replication.", node, c.Unmatched,
		phrase.Count(c.Keys, "key"))
}

// stallFinding describes a standby that has stopped. op is the observation that holds c.
func stallFinding(op history.Op, c standby.Comparison) check.Finding {
	subject := "The standby " + op.Node
	if c.Writable {
		subject = "The cluster has two primaries: " + op.Node + " also accepts writes. It"
	}
	return check.Finding{Class: string(class.ReplicasDiffer),
		Node: op.Node, Time: op.Time - c.Unchanged, Ops: []int64{op.Index},
		Text: fmt.Sprintf("%s differed from the primary in %d of %s, and made no "+
			"progress for %d s with no fault active.\nFor example, %s.", subject, c.Unmatched,
			phrase.Count(c.Keys, "key"), c.Unchanged/time.Second, c.Example)}
}
