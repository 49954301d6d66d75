package controls

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/workloads"
)

// examineLostWrite examines a run in which some acknowledged writes never reached the store.
func (r *opsRun) examineLostWrite(context.Context) controlCriteria {
	return controlCriteria{r.concerns,
		r.whyUnnoticed("write whose response can be faked without the store")}
}

// examineStaleRead examines a run in which some reads returned old values. The result is "allowed"
// if the store declares that its reads may be stale.
func (r *opsRun) examineStaleRead(ctx context.Context) controlCriteria {
	reads, level := r.userSpec.Promises.Reads, txn.Consistency(r.userSpec.Promises.Consistency)
	switch r.workload.(type) {
	case workloads.Append, workloads.Bank:
		if !level.IsStrict() {
			return controlCriteria{concernsNothing, outcome{result: night.ControlAllowed,
				text: fmt.Sprintf("transactions are declared %s, so the reads of the workload %s may be "+
					"stale", level, r.workload.Name()),
				advice: "set consistency to strict-serializable if the store promises that",
				retry:  !reads.MayBeStale() && r.hasUntriedWorkload()}}
		}
	}
	if workloads.TraitsOf(r.workload).LaggingReads {
		return controlCriteria{concernsNothing, r.impossible("the readers of a log may lag")}
	}
	if !reads.MayBeStale() {
		return controlCriteria{r.concerns, r.whyUnnoticed("read whose result changes")}
	}
	place := r.placeOf("reads")
	if r.setup.Config.Reads == "" {
		place = r.placeInSystem("reads")
	}
	o := outcome{result: night.ControlAllowed,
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
	// No finding counts as noticing the bug. Even sequential reads forbid a few stale responses, but
	// finding these does not show that the setup would find stale reads in general.
	return controlCriteria{concernsNothing, o}
}

func concernsNothing(check.Result, check.Finding) bool { return false }

// checkRealReads checks the history without the injected reads, as if reads were linearizable.
func (r *opsRun) checkRealReads(ctx context.Context) check.Validity {
	h, err := r.history.Part(func(begin *history.Op) bool {
		return !slices.ContainsFunc(r.injected,
			func(call injectedCall) bool { return call.begin.Index == begin.Index })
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

// examineAppliedTwice examines a run in which some writes were applied a second time.
func (r *opsRun) examineAppliedTwice(context.Context) controlCriteria {
	o := r.whyUnnoticed("write that the store would apply again")
	if len(r.injected) == 0 || o.result != night.ControlMissed {
		return controlCriteria{r.concerns, o}
	}
	onlyOverwrites := !slices.ContainsFunc(r.injected, func(call injectedCall) bool {
		addsElement := call.begin.F == "add" && len(call.begin.Value) > 0
		return call.begin.F != "write" && call.begin.F != "delete" && !addsElement
	})
	switch reads := r.userSpec.Promises.Reads; {
	case r.workload.Name() == workloads.Set{}.Name():
		o = r.impossible("adding an element to a set twice changes nothing")
	case reads.MayBeStale() && onlyOverwrites:
		o = r.impossible(fmt.Sprintf("a duplicated write only restores an old value, which %s reads "+
			"may return anyway", reads))
		o.retry = o.retry || !r.userSpec.Capabilities.Lacks("cas") // a cas may reveal the old value
	}
	return controlCriteria{r.concerns, o}
}

// impossible returns the outcome for a bug that this workload cannot show. Another workload may
// show it.
func (r *opsRun) impossible(why string) outcome {
	return outcome{result: night.ControlNotPossible, text: why, retry: r.hasUntriedWorkload()}
}

func (r *opsRun) hasUntriedWorkload() bool {
	return len(r.earlierAttempts)+1 < len(r.nightWorkloads())
}

// whyUnnoticed says why no finding concerns the injected operations. requiredOp describes the kind
// of operation into which the control injects its bug.
func (r *opsRun) whyUnnoticed(requiredOp string) outcome {
	o := outcome{result: night.ControlMissed, retry: true}
	reads, writes := r.successes()
	undecidedRow := r.safetyRow(func(row check.Result) bool {
		return row.Validity == check.Unknown || row.Waived == "undecided"
	})
	fewInjected := len(r.injected) < plant.MaxOps/2
	isOneSided := min(reads, writes) < plant.Rarity && (r.cfg.Load.Reads != 0 || writes == 0)
	switch broken := r.safetyRow(isBroken); {
	case broken != nil:
		o.result, o.text = night.ControlUndecided, fmt.Sprintf("the run broke a promise for another "+
			"reason, which may hide the injected bug: %s [%s]",
			phrase.FirstLine(broken.Reason), broken.Checker)
	case fewInjected && reads+writes < plant.MaxOps*plant.Rarity:
		o.text = fmt.Sprintf("too few operations for a rare bug: %d succeeded in %v, and the "+
			"injected bug affected %d",
			reads+writes, r.cfg.TimeLimit, len(r.injected))
		o.advice = fmt.Sprintf("%s: raise the rate; or %s: raise the time limit",
			r.placeOf("rate"), r.placeOf("time-limit"))
	case fewInjected && isOneSided:
		o.text = fmt.Sprintf("too few reads or writes succeeded (reads: %d, writes: %d)", reads, writes)
		o.advice = r.loadAdvice()
	case len(r.injected) == 0 && r.cfg.Load.Keys > writes:
		o.text, o.advice = "there are so many keys that none is used often enough", r.loadAdvice()
	case len(r.injected) == 0:
		return r.impossible(fmt.Sprintf("the workload %s has no %s", r.workload.Name(), requiredOp))
	case undecidedRow != nil:
		o = tryAgain(notDecidedBy(*undecidedRow))
	default:
		o.text = fmt.Sprintf("the workload %s left no evidence of the injected bug: in run %d, the "+
			"bug affected %d operations, and later writes overwrote the keys of %d of them",
			r.workload.Name(), len(r.earlierAttempts)+1, len(r.injected), r.countOverwritten())
		o.advice = r.loadAdvice()
	}
	return o
}

// safetyRow returns the first result of a safety checker that matches, or nil.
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
		if c.Outcome != history.Ok {
			continue
		}
		switch op := r.history.Invocation(&c); {
		case !op.OnlyReads():
			writes++
		case c.From < r.calls[0].From+r.cfg.TimeLimit*9/10: // surely not a final read
			reads++
		}
	}
	return reads, writes
}

// countOverwritten counts the injected operations whose key was written later.
func (r *opsRun) countOverwritten() (n int) {
	for _, call := range r.injected {
		overwrites := func(c history.Call) bool {
			op := r.history.Invocation(&c)
			isLaterOnKey := op.Index > call.end.Index && op.Key == call.begin.Key
			return isLaterOnKey && c.Outcome == history.Ok && !op.OnlyReads()
		}
		if slices.ContainsFunc(r.calls, overwrites) {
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
