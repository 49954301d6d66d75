package run

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/workloads"
)

// staleReads returns the promise about reads if it lets them be stale, or "".
func (opts CheckOptions) staleReads() string {
	if opts.Reads.MayBeStale() {
		return string(opts.Reads)
	}
	return ""
}

// modelOf returns the name of the model for a history.
func (opts CheckOptions) modelOf(h *history.Header) string {
	return cmp.Or(opts.Model, h.Model, workloads.Register{}.Model())
}

// modelName is the name of a model, such as "register/sequential", split at the slash. level is a
// promise about reads, a consistency of transactions, or "".
type modelName struct{ base, level string }

// eventualPrefix begins the names of the models in which only final reads must be correct.
const eventualPrefix = "eventual-"

func parseModelName(name string) modelName {
	base, level, _ := strings.Cut(name, "/")
	return modelName{base, level}
}

// withLevel returns the name of the same model at another level.
func (m modelName) withLevel(level string) string { return m.base + "/" + level }

func (m modelName) isEventual() bool {
	return sut.Reads(m.level) == sut.Eventual || strings.HasPrefix(m.base, eventualPrefix)
}

// applyReads selects the checkers for opts.Reads. The promise becomes a part of the header if a
// workload checks the history, and of the model's name otherwise.
func applyReads(h *history.Header, opts *CheckOptions) error {
	switch {
	case sut.Reads(opts.Consistency).MayBeStale():
		return exit.WithHint(fmt.Errorf("--consistency %s: the value is a consistency level for reads, "+
			"not a transaction isolation level",
			opts.Consistency), "--reads "+opts.Consistency)
	case opts.Reads == "":
		return nil
	case opts.Model == "" && h.Workload != "":
		w, err := opts.Catalog.Workload(h.Workload)
		if err != nil {
			return err
		}
		h.Reads = opts.staleReads()
		return workloads.CanJudge(w, sut.Promises{Reads: opts.Reads,
			Consistency: cmp.Or(opts.Consistency, h.Consistency)})
	case opts.Consistency != "" && opts.Reads.MayBeStale():
		return exit.WithHint(fmt.Errorf("--reads %s is for registers, sets and counters, and "+
			"--consistency %s for transactions; remove one of them", opts.Reads, opts.Consistency),
			"to check the order of each client's transactions, pass only --consistency "+
				"strong-session-snapshot-isolation or strong-session-serializable")
	}
	model := parseModelName(opts.modelOf(h))
	if opts.Reads.MayBeStale() {
		opts.Model = model.withLevel(string(opts.Reads))
	} else if model.isEventual() || sut.Reads(model.level) == sut.Sequential {
		opts.Model = opts.modelForReads(model.base)
	}
	return nil
}

// modelForReads returns the linearizable form of an eventual model if opts asks for linearizable
// reads. Otherwise it returns model.
func (opts CheckOptions) modelForReads(model string) string {
	if opts.Reads == sut.Linearizable {
		return strings.TrimPrefix(model, eventualPrefix)
	}
	return model
}

// whyReadsUncheckable returns why a history cannot show that all reads are as fresh as opts asks,
// or "". Earlier releases of "raftcheck convert" kept only the results of final reads.
func (opts CheckOptions) whyReadsUncheckable(h *history.Header) string {
	finalReadsSuffice := opts.Reads != sut.Sequential && parseModelName(opts.modelOf(h)).isEventual()
	if h.FinalReads && !finalReadsSuffice {
		return "this converted file has only the results of final reads; check the original file, " +
			"or pass --reads eventual"
	}
	return ""
}

// strongestReadsKeptByImport is like [strongestReadsKept], for a history imported from another
// tool. h must not have initial values added yet.
func strongestReadsKeptByImport(
	ctx context.Context, h *history.History, v *check.Verdict, opts CheckOptions,
) sut.Reads {
	r := &importer.Reading{History: h}
	if v.Validity != check.Invalid || addInitialValues(r, opts) != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, opts.Timeout)
	defer cancel()
	model := parseModelName(opts.modelOf(&h.Header))
	for _, reads := range []sut.Reads{sut.Sequential, sut.Eventual} {
		// An error means that the model has no such reads.
		weaker, err := checkHistory(ctx, r.History, model.withLevel(string(reads)), nil, &opts)
		if err == nil && weaker.Validity == check.Valid {
			return reads
		}
	}
	return ""
}
