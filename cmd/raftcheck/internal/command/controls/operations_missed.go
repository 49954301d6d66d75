package controls

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/plant"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads"
)

func (r *opsRun) lostWrite(context.Context) evidence {
	return evidence{r.concerns, r.unnoticed("write whose response can be faked without the store")}
}

func (r *opsRun) staleRead(ctx context.Context) evidence {
	reads, level := r.user.Promises.Reads, txn.Consistency(r.user.Promises.Consistency)
	switch r.workload.(type) {
	case workloads.Append, workloads.Bank:
		if !level.IsStrict() {
			return evidence{concernsNothing, outcome{result: report.ControlAllowed,
				text: fmt.Sprintf("transactions are declared %s, so the reads of the workload %s may be "+
					"stale", level, r.workload.Name()),
				advice: "set consistency to strict-serializable if the store promises that",
				again:  !reads.MayBeStale() && len(r.earlier)+1 < len(r.nightWorkloads())}}
		}
	}
	if !reads.MayBeStale() {
		return evidence{r.concerns, r.unnoticed("read whose result changes")}
	}
	place := r.placeOf("reads")
	if r.setup.Config.Reads == "" {
		place = r.placeInSystem("reads")
	}
	o := outcome{result: report.ControlAllowed,
		text:   fmt.Sprintf("reads are declared %s, so they may be stale", reads),
		advice: place + ": set reads to linearizable if the store promises that"}
	switch r.checkRealReads(ctx) {
	case check.Valid:
		if !r.postponesFaults() { // most stale reads need a fault
			o.text += "; no real read in this run was stale, so the declaration may be too weak"
		}
	case check.Invalid:
		o.text += "; the real reads of this run were not linearizable either"
	default:
	}
	// Sequential reads forbid a few stale responses. Finding the forbidden ones says nothing about
	// other stale reads.
	return evidence{concernsNothing, o}
}

func concernsNothing(check.Result, check.Finding) bool { return false }

// checkRealReads checks the history without the planted reads, as if reads were linearizable.
func (r *opsRun) checkRealReads(ctx context.Context) check.Validity {
	h, err := r.history.Part(func(begin *history.Op) bool {
		return !slices.ContainsFunc(r.planted,
			func(p plantedCall) bool { return p.begin.Index == begin.Index })
	})
	if err != nil {
		return check.Unknown
	}
	ctx, cancel := context.WithTimeout(ctx, r.cfg.CheckLimit)
	defer cancel()
	in := &check.Input{History: h, Promises: check.PromisesOf(h)}
	in.Promises.Reads, in.Promises.Waived = "", nil
	return check.Judge(ctx, in, workloads.CheckersFor(r.workload, sut.Linearizable)).Validity
}

func (r *opsRun) appliedTwice(context.Context) evidence {
	o := r.unnoticed("write that the store would apply again")
	onlyOverwrites := !slices.ContainsFunc(r.planted, func(p plantedCall) bool {
		addsElement := p.begin.F == "add" && len(p.begin.Value) > 0
		return p.begin.F != "write" && p.begin.F != "delete" && !addsElement
	})
	switch reads := r.user.Promises.Reads; {
	case len(r.planted) == 0 || o.result != report.ControlMissed:
	case r.workload.Name() == workloads.Set{}.Name():
		o = r.impossible("adding an element to a set twice changes nothing")
	case reads.MayBeStale() && onlyOverwrites:
		o = r.impossible(fmt.Sprintf("a duplicated write only restores an old value, which %s reads "+
			"may return anyway", reads))
		o.again = o.again || !r.user.Capabilities.Lacks("cas") // which may find the old value
	}
	return evidence{r.concerns, o}
}

// impossible returns the outcome for a bug that this workload cannot show. Another workload may
// show it.
func (r *opsRun) impossible(why string) outcome {
	return outcome{result: report.ControlNotPossible, text: why,
		again: len(r.earlier)+1 < len(r.nightWorkloads())}
}

// unnoticed says why no finding concerns the planted operations. needed describes the operation
// that the control requires.
func (r *opsRun) unnoticed(needed string) outcome {
	o := outcome{result: report.ControlMissed, again: true}
	reads, writes := r.successes()
	unsure := r.safetyRow(func(row check.Result) bool {
		return row.Validity == check.Unknown || row.Waived == "undecided"
	})
	few := len(r.planted) < plant.MaxOps/2
	switch broken := r.safetyRow(isBroken); {
	case broken != nil:
		o.result, o.text = report.ControlUndecided, fmt.Sprintf("the run broke a promise for another "+
			"reason, which may hide the injected bug: %s [%s]",
			phrase.FirstLine(broken.Reason), broken.Checker)
	case few && reads+writes < plant.MaxOps*plant.Rarity:
		o.text = fmt.Sprintf("too few operations for a rare bug: %d succeeded in %v, and the "+
			"injected bug affected %d",
			reads+writes, r.cfg.TimeLimit, len(r.planted))
		o.advice = fmt.Sprintf("%s: raise the rate; or %s: raise the time limit",
			r.placeOf("rate"), r.placeOf("time-limit"))
	case few && min(reads, writes) < plant.Rarity && (r.cfg.Load.Reads != 0 || writes == 0):
		o.text = fmt.Sprintf("too few reads or writes succeeded (reads: %d, writes: %d)", reads, writes)
		o.advice = r.loadAdvice()
	case len(r.planted) == 0 && r.cfg.Load.Keys > writes:
		o.text, o.advice = "there are so many keys that none is used often enough", r.loadAdvice()
	case len(r.planted) == 0:
		return r.impossible(fmt.Sprintf("the workload %s has no %s", r.workload.Name(), needed))
	case unsure != nil:
		o.result, o.text = report.ControlUndecided, fmt.Sprintf("the checker %s did not decide: %s",
			unsure.Checker, phrase.FirstLine(unsure.Reason))
	default:
		o.text = fmt.Sprintf("the workload %s left no evidence of the injected bug: in run %d, the "+
			"bug affected %d operations, and later writes overwrote the keys of %d of them",
			r.workload.Name(), len(r.earlier)+1, len(r.planted), r.overwritten())
		o.advice = r.loadAdvice()
	}
	return o
}

// safetyRow returns the first promise of safety that matches, or nil.
func (r *opsRun) safetyRow(matches func(check.Result) bool) *check.Result {
	for _, row := range r.res.Report.Properties {
		if row.Kind == check.Safety && matches(row) {
			return &row
		}
	}
	return nil
}

// successes counts the operations that succeeded within the time limit.
func (r *opsRun) successes() (reads, writes int) {
	for _, c := range r.calls {
		switch op := r.history.Invocation(&c); {
		case c.Outcome != history.Ok:
		case !op.OnlyReads():
			writes++
		case c.From < r.calls[0].From+r.cfg.TimeLimit*9/10: // surely not a final read
			reads++
		}
	}
	return reads, writes
}

// overwritten counts the planted operations whose key was written later.
func (r *opsRun) overwritten() (n int) {
	for _, p := range r.planted {
		if slices.ContainsFunc(r.calls, func(c history.Call) bool {
			op := r.history.Invocation(&c)
			return c.Outcome == history.Ok && op.Index > p.end.Index && op.Key == p.begin.Key &&
				!op.OnlyReads()
		}) {
			n++
		}
	}
	return n
}

// loadAdvice names the setting that most likely keeps the workload from leaving evidence.
func (r *opsRun) loadAdvice() string {
	switch load := r.cfg.Load; {
	case load.Keys == 1:
		return r.placeOf("load") + ": remove keys=1, so that some keys are never written again"
	case load.Reads != 0:
		return r.placeOf("load") + fmt.Sprintf(": remove reads=%v", load.Reads)
	case load.Keys != 0:
		return r.placeOf("load") + fmt.Sprintf(": remove keys=%d", load.Keys)
	case r.setup.Config.Workload != workloads.Mixed{}.Name():
		return r.placeOf("workload") + ": use the workload mixed"
	}
	return "run raftcheck doctor --system to check that reads return the written values"
}
