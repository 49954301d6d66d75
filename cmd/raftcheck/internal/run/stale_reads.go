package run

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads"
)

// staleReads returns the promise about reads if it lets them be stale, or "".
func (how CheckOptions) staleReads() string {
	if how.Reads.MayBeStale() {
		return string(how.Reads)
	}
	return ""
}

// modelOf returns the name of the model for a history.
func (how CheckOptions) modelOf(h *history.Header) string {
	return cmp.Or(how.Model, h.Model, workloads.Register{}.Model())
}

// applyReads selects the checkers for how.Reads. The promise becomes a part of the header if a
// workload checks the history, and of the model's name otherwise.
func applyReads(h *history.Header, how *CheckOptions) error {
	switch {
	case sut.Reads(how.Consistency).MayBeStale():
		return exit.WithHint(fmt.Errorf("--consistency %s: the value is a consistency level for reads, "+
			"not a transaction isolation level",
			how.Consistency), "--reads "+how.Consistency)
	case how.Reads == "":
		return nil
	case how.Model == "" && h.Workload != "":
		w, err := how.Catalog.Workload(h.Workload)
		if err != nil {
			return err
		}
		h.Reads = how.staleReads()
		return workloads.CanJudge(w, sut.Promises{Reads: how.Reads,
			Consistency: cmp.Or(how.Consistency, h.Consistency)})
	}
	base, level, _ := strings.Cut(how.modelOf(h), "/")
	if how.Reads.MayBeStale() {
		how.Model = base + "/" + string(how.Reads)
	} else if strict := how.strictEnough(base); strict != base || sut.Reads(level).MayBeStale() {
		how.Model = strict
	}
	return nil
}

// strictEnough returns the linearizable form of an eventual model if how asks for linearizable
// reads. Otherwise it returns model.
func (how CheckOptions) strictEnough(model string) string {
	if how.Reads == sut.Linearizable {
		return strings.TrimPrefix(model, "eventual-")
	}
	return model
}

// uncheckedReads returns why a history cannot show that all reads are as fresh as how asks, or "".
// Earlier releases of convert kept only the results of final reads.
func (how CheckOptions) uncheckedReads(h *history.Header) string {
	eventual := how.Reads != sut.Sequential && strings.Contains(how.modelOf(h), "eventual")
	if h.FinalReads && !eventual {
		return "this converted file has only the results of final reads; check the original file, " +
			"or pass --reads eventual"
	}
	return ""
}

// weakerReadsOfModel is like [weakerReads], for a history of another tool as it was read.
func weakerReadsOfModel(
	ctx context.Context, h *history.History, v *check.Verdict, how CheckOptions,
) sut.Reads {
	r := &importer.Reading{History: h}
	if v.Validity != check.Invalid || addInitialValues(r, how) != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, how.Limit)
	defer cancel()
	base, _, _ := strings.Cut(how.modelOf(&h.Header), "/")
	for _, reads := range []sut.Reads{sut.Sequential, sut.Eventual} {
		// An error means that the model has no such reads.
		weaker, err := judge(ctx, r.History, base+"/"+string(reads), nil, &how)
		if err == nil && weaker.Validity == check.Valid {
			return reads
		}
	}
	return ""
}
