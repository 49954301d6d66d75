package harness

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// boot waits until every node responds and has joined: the voters agree on the leader of each
// group.
func (r *run) boot(ctx context.Context, w *watcher) error {
	ctx, cancel := context.WithTimeout(ctx, r.BootLimit)
	defer cancel()
	w.extraTimeout = timing.StatusTimeout / 2
	defer func() { w.extraTimeout = 0 }()
	ownErrors, exits := newBootErrorWatch(r), newBootExits(r)
	for _, group := range r.system.Groups.Names() {
		if err := r.bootGroup(ctx, w, group, ownErrors, exits); err != nil {
			return err
		}
	}
	if r.Booted != nil {
		r.Booted(r.system.OnlyLeader)
	}
	if r.FoundGroups != nil {
		r.FoundGroups(topology.ConvertGroups[string](r.system.Groups))
	}
	return nil
}

// bootGroup is [run.boot] for one group.
func (r *run) bootGroup(
	ctx context.Context, w *watcher, group string, ownErrors *bootErrorWatch, exits *bootExits,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var bootErr error
	warnAt := r.now() + bootWarningAfter
	notReady := func(statuses map[sut.NodeID]sut.Status, waited time.Duration) *BootError {
		return r.notReadyError(group, exits.started(), statuses, w.statusErrors(group), waited)
	}
	statuses, ok := w.await(ctx, group, func(statuses map[sut.NodeID]sut.Status) bool {
		exits.recordResponses(statuses)
		select {
		case e, open := <-r.cluster.Exits():
			if open && exits.restart(ctx, w, e) {
				return false // poll again, since the node's status may predate its exit
			}
			if open {
				bootErr = r.bootExitError(e)
				cancel()
			}
		default:
		}
		err := cmp.Or(exits.startDue(ctx, statuses), ownErrors.check(ctx, w.statusErrors(group)))
		if err != nil && bootErr == nil && ctx.Err() == nil {
			bootErr = err
			cancel()
		}
		system, agree := bootAgreement(statuses, len(w.members()), r.system, group)
		if agree {
			r.system, w.system = system, system
		} else {
			r.Stopwatch.Doing(ownErrors.activity(exits.condition(statuses) + topology.InGroup(group)))
		}
		if !agree && r.now() > warnAt && ctx.Err() == nil {
			warnAt = history.Never // warn only once
			why := notReady(statuses, bootWarningAfter)
			r.Log.Warn("the nodes are not serving yet",
				"reason", strings.ReplaceAll(why.Text, "\n", ". "))
		}
		return agree
	})
	helperErr := lostHelper(ctx)
	switch {
	case helperErr != nil: // the helper may have taken its node down with it
		return helperErr
	case bootErr != nil:
		return exits.withExits(bootErr)
	case ok:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return ownErrors.unlessStarved(exits.withExits(notReady(statuses, r.BootLimit)))
	case timing.IsStalled(ctx):
		return exits.withExits(notReady(statuses, (r.now() - ownErrors.began).Round(time.Second)))
	}
	return context.Cause(ctx)
}

// condition says what the boot is waiting for, such as "n2 to serve".
func (b *bootExits) condition(statuses map[sut.NodeID]sut.Status) string {
	var silent, outside []string
	for _, n := range b.started() {
		if st, responded := statuses[n.ID]; !responded {
			silent = append(silent, string(n.ID))
		} else if st.Role == topology.NotJoined {
			outside = append(outside, string(n.ID))
		}
	}
	switch {
	case silent != nil:
		return strings.Join(silent, ", ") + " to serve"
	case outside != nil:
		return strings.Join(outside, ", ") + " to join the cluster"
	}
	return "the nodes to agree on a leader"
}

// BootError reports that a cluster did not start to serve.
type BootError struct {
	Node sut.NodeID
	// Text summarizes the failure in its first line; details may follow. Tail is an excerpt from the
	// node's log.
	Text, Tail string
	// Ended reports that the node's process exited by itself.
	Ended bool

	// NoCluster is true if the runtime failed to create the cluster, so that --keep would not help.
	NoCluster bool
}

func (e *BootError) Error() string {
	if e.Tail == "" {
		return e.Text
	}
	return e.Text + "\nFrom the log of " + string(e.Node) + ":\n" + e.Tail
}

// needsProcess1 matches the errors of programs that must run as process 1, or that use its files.
var needsProcess1 = regexp.MustCompile(`/proc/1/fd/|(?i)\bas (pid|process) 1\b`)

// Hint says what the user should do next.
func (e *BootError) Hint() string {
	if needsProcess1.MatchString(e.Tail) {
		return "process 1 of a node is raftcheck's agent, and not the store; log to /dev/stdout or " +
			"/dev/stderr instead of /proc/1/fd, and start the store without an init system"
	}
	const byHand = "run the node by hand to see why it does not start"
	if e.NoCluster {
		return byHand
	}
	return byHand + ", or keep the cluster with raftcheck test --keep"
}

func (r *run) bootExitError(e cluster.Exit) error {
	return &BootError{Node: e.Node, Text: describeBootExit(e), Tail: r.logExcerpt(e.Node), Ended: true}
}

// asBootError returns a [BootError] if the error of a runtime says that the process of a node ended
// as soon as it was started. Otherwise it returns err.
func asBootError(err error, spec cluster.Spec) error {
	exitErr, ok := errors.AsType[endedError](err)
	if !ok {
		return err
	}
	node, code, tail := exitErr.EndedAtOnce()
	if spec.Hide != nil {
		tail = string(spec.Hide([]byte(tail)))
	}
	if tail != "" {
		tail = "  " + strings.ReplaceAll(tail, "\n", "\n  ")
	}
	boot := &BootError{Node: node, Tail: tail, Ended: true, NoCluster: true,
		Text: fmt.Sprintf("node %s stopped %s as soon as it was started", node, code)}
	if refused, ok := errors.AsType[*outside.Error](err); ok {
		return refused.Explain(boot)
	}
	return boot
}

// notReadyError returns an error that says why the cluster was not ready within limit. It names the
// first of nodes that was not ready, if there is one.
func (r *run) notReadyError(
	group string, nodes []sut.Node, statuses map[sut.NodeID]sut.Status, errs map[sut.NodeID]error,
	limit time.Duration,
) *BootError {
	system, _ := bootAgreement(statuses, len(statuses), r.system, group)
	if why := accessProblem(statuses, &system); why != "" && len(statuses) == len(r.cluster.Nodes()) {
		return &BootError{
			Text: fmt.Sprintf("exactly one primary was expected, but after %v %s", limit, why)}
	}
	for _, n := range nodes {
		var text string
		needsLeader := !r.system.Leaderless && r.system.Kinds.Of(n.ID).Votes
		switch st, responded := statuses[n.ID]; {
		case !responded:
			text = fmt.Sprintf("node %s did not report its status%s within %v\nThe last request failed: %v",
				n.ID, topology.InGroup(group), limit, errs[n.ID])
		case system.IsOutside(group, n.ID):
			continue
		case st.Role == topology.NotJoined:
			text = fmt.Sprintf("node %s did not join the cluster within %v\nIt says that it is a "+
				"follower, but does not return a key that the leader has. Check how it finds its peers", n.ID,
				limit)
		case st.Leader == "" && needsLeader:
			text = fmt.Sprintf("node %s was running, but still had no leader%s after %v", n.ID,
				topology.InGroup(group), limit)
			if group != "" && system.Groups.Named(group).Members == nil {
				text += "\nIf it is not a member of that group, the status must report the members"
			}
			if anyKnowsLeader(statuses) {
				text += "\nOther nodes have a leader, so it may not have joined; check how it finds its peers"
			} else if r.system.Described {
				text += "\nIf its log shows a leader, correct status.leader or status.role in the system " +
					`file; the role of the leader must be "leader"`
			}
		default:
			continue
		}
		if others := r.otherResponses(n.ID, errs); others != "" {
			text += "\nThe other nodes: " + others
		}
		return &BootError{Node: n.ID, Text: text, Tail: r.logExcerpt(n.ID)}
	}
	text := fmt.Sprintf("the nodes did not agree on a leader%s within %v", topology.InGroup(group),
		limit)
	if group == "" {
		text += "\n" + `If they form several Raft groups, the system file needs "groups" or ` +
			`"sharded: true"`
	}
	return &BootError{Text: text}
}

func anyKnowsLeader(statuses map[sut.NodeID]sut.Status) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(statuses)),
		func(st sut.Status) bool { return st.Leader != "" })
}

// otherResponses says how the nodes besides id responded to the latest request.
func (r *run) otherResponses(id sut.NodeID, errs map[sut.NodeID]error) string {
	var responses []string
	for _, n := range r.cluster.Nodes() {
		err, asked := errs[n.ID]
		if n.ID == id || !asked {
			continue
		}
		if err == nil {
			responses = append(responses, string(n.ID)+" responded")
			continue
		}
		firstLine, _, _ := strings.Cut(err.Error(), "\n")
		if !strings.Contains(firstLine, " of "+string(n.ID)+":") {
			firstLine = string(n.ID) + ": " + firstLine
		}
		responses = append(responses, firstLine)
	}
	return strings.Join(responses, "; ")
}

// withCrashReport prefixes err, the error of a failed boot, with the first crash report in the logs
// of the nodes. If there is no such report, it returns err unchanged.
func withCrashReport(err error, spec cluster.Spec, patterns *logalarm.Set) error {
	for i := range spec.Nodes {
		id := fmt.Sprintf("n%d", i+1)
		line := findCrashLine(filepath.Join(spec.LogDir, id+".log"), patterns)
		if line == "" {
			continue
		}
		crash := fmt.Sprintf("the store crashed while it started: %s printed %q\n", id, line)
		err = fmt.Errorf("%s%w", crash, err)
		if boot, ok := errors.AsType[*BootError](err); ok {
			// Findings quote the BootError without its wrappers, so it needs the prefix too.
			boot.Text = crash + boot.Text
		}
		break
	}
	return err
}

// findCrashLine returns the first line of a log that reports a panic or an uncaught exception, or
// "".
func findCrashLine(path string, patterns *logalarm.Set) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	stream := patterns.Stream()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		for _, alarm := range stream.Next(lines.Bytes()) {
			if alarm.Kind == logalarm.Crash || alarm.Kind == logalarm.UnlessStopping {
				return alarm.String()
			}
		}
	}
	return ""
}

// endedError is the error of a runtime for a process that ended as soon as it was started.
type endedError interface {
	error
	EndedAtOnce() (node sut.NodeID, code, lastWords string)
}
