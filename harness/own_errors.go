package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// OwnError reports that raftcheck itself, or the client program that it was given, could not work.
// The error says nothing about the system.
type OwnError struct{ Text string }

func (e *OwnError) Error() string { return e.Text }

// keysToCheck matches the advice in an error that names keys of a system file. Such errors arrive
// as text from the process of the clients.
var keysToCheck = regexp.MustCompile(`check "[^;\n]+" in the system file`)

// Hint says what the user should do next.
func (e *OwnError) Hint() string {
	if advice := keysToCheck.FindString(e.Text); advice != "" {
		return advice + ", or raise --boot-limit if the store was still starting"
	}
	return "check the requests in the system file, or run its client program by hand; raise " +
		"--boot-limit if nodes stay idle for a long time during startup; and check that raftcheck may " +
		"open enough files (ulimit -n) and has enough memory"
}

// bootErrorWatch finds nodes that cannot be asked for their status during boot because of an error
// of raftcheck itself, of a client program, or in the system file, or because the machine is busy.
type bootErrorWatch struct {
	run   *run
	began time.Duration
	// warned marks the nodes whose error has been logged.
	warned map[sut.NodeID]bool

	meter      *usageMeter
	samples    map[sut.NodeID]nodeusage.Sample
	measuredAt time.Duration // when the samples were taken
	// lastBusy is the latest time at which there was a reason to keep waiting: a node was using
	// resources, or none of the errors came from raftcheck.
	lastBusy time.Duration
	// hasOwnError says that the latest check found such an error.
	hasOwnError bool
	// starvedFor is the time during which other programs starved some node.
	starvedFor time.Duration
}

func newBootErrorWatch(r *run) *bootErrorWatch {
	meter := r.newUsageMeter()
	meter.enc, meter.load = json.NewEncoder(io.Discard), nodeusage.Load{} // samples are not saved
	return &bootErrorWatch{run: r, began: r.now(), lastBusy: r.now(), measuredAt: r.now(),
		meter: meter, warned: map[sut.NodeID]bool{}}
}

// unlessStarved returns the error of a boot that has reached its limit. If nodes were starved for
// half of that time, the result is no [BootError], so that the store is not blamed.
func (w *bootErrorWatch) unlessStarved(err error) error {
	if w.starvedFor <= w.run.BootLimit/2 {
		return err
	}
	return fmt.Errorf("the machine is too busy to start the cluster; reduce its load, or raise "+
		"--boot-limit: %s", err.Error())
}

// check returns an [OwnError] if an error on raftcheck's side keeps it from querying a node. A
// permanent error is returned at once. Other errors may go away, since a client program may be
// waiting for its node, and a booting node may send unexpected responses. These errors are returned
// after all nodes have been idle for w.idleLimit, and at the latest after w.limit.
func (w *bootErrorWatch) check(ctx context.Context, statusErrs map[sut.NodeID]error) error {
	r, ids := w.run, slices.Sorted(maps.Keys(statusErrs))
	ids = slices.DeleteFunc(ids, func(id sut.NodeID) bool { return !sut.IsOwn(statusErrs[id]) })
	w.hasOwnError = len(ids) > 0
	if w.nodesAreBusy(ctx) || !w.hasOwnError || !r.rights().SeesProcesses {
		w.lastBusy = r.now()
	}
	for _, id := range ids {
		err, idleTime := statusErrs[id], r.now()-w.lastBusy
		if sut.IsHopeless(err) || idleTime >= w.idleLimit() || r.now()-w.began >= w.limit() {
			text := fmt.Sprintf("raftcheck could not query node %s, through no fault of the node: %v",
				id, err)
			if others := r.otherResponses(id, statusErrs); others != "" {
				text += " (the other nodes: " + others + ")"
			}
			if lines := r.logExcerpt(id); lines != "" {
				text += "; from its log:\n" + lines
			}
			return &OwnError{text}
		}
		if !w.warned[id] && idleTime >= r.BootLimit/100 {
			w.warned[id] = true
			r.Log.Warn("raftcheck cannot query a node", "node", id, "error", err)
		}
	}
	return nil
}

func (w *bootErrorWatch) limit() time.Duration     { return w.run.BootLimit / 3 }
func (w *bootErrorWatch) idleLimit() time.Duration { return w.run.BootLimit / 20 }

// activity describes the wait for a condition, with the limits that apply now.
func (w *bootErrorWatch) activity(condition string) string {
	switch {
	case !w.hasOwnError:
		return timing.Waiting(w.run.BootLimit, condition)
	case !w.run.rights().SeesProcesses:
		return timing.Waiting(w.limit(), condition)
	}
	return timing.OrIdle(timing.Waiting(w.limit(), condition), w.idleLimit())
}

// nodesAreBusy measures the nodes once in usageInterval, and reports whether any node has worked
// since the last measurement.
func (w *bootErrorWatch) nodesAreBusy(ctx context.Context) (busy bool) {
	if w.run.now()-w.measuredAt < usageInterval {
		return false
	}
	oldSamples, since, isStarved := w.samples, w.measuredAt, false
	w.samples, w.measuredAt = w.meter.measureAll(ctx, false), w.run.now()
	for id, sample := range w.samples {
		last, known := oldSamples[id]
		busy = busy || known && (nodeusage.Busy(last, sample) || nodeusage.Starved(last, sample))
		isStarved = w.meter.isStarved(last, sample) || isStarved
	}
	if isStarved {
		w.starvedFor += w.measuredAt - since
	}
	return busy
}

// ownErrorLimit is how long a run goes on while only our own errors keep operations from
// succeeding.
const ownErrorLimit = 5 * time.Second

// watchOwnErrors gives up the run when no operation has succeeded for ownErrorLimit because of
// errors of our own.
func (in *interpreter) watchOwnErrors(op *history.Op) {
	switch {
	case op.Type == history.Ok:
		in.ownErrorsSince = 0
	case !op.IsOwnTrouble():
	case in.ownErrorsSince == 0:
		in.ownErrorsSince = op.Time
	case op.Time-in.ownErrorsSince >= ownErrorLimit && in.abort != nil:
		in.abort(&OwnError{fmt.Sprintf("for %v no operation succeeded, because of %s",
			(op.Time - in.ownErrorsSince).Round(time.Second), op.Error)})
	}
}
