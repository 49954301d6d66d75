package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// maxBootRestarts is how often a node is started again while the cluster boots.
	maxBootRestarts = 8
	// restartPause is the pause before the first restart. The nth restart waits n times as long.
	restartPause = 250 * time.Millisecond
	// warnAtExit is the number of exits of a node after which a warning shows its log.
	warnAtExit = 2
	// A node is in a crash loop only after loopExits exits that span at least loopTime.
	loopExits, loopTime = 4, 30 * time.Second
)

// bootExits restarts the nodes that exit while the cluster boots, and remembers their exits.
type bootExits struct {
	run   *run
	nodes []*bootingNode
	// lastProgress is the latest time at which a node gave its first response. It starts as the
	// beginning of the boot.
	lastProgress time.Duration
	// hasServices says that the cluster has services besides its nodes.
	hasServices bool
	// warned is set after the warning about repeated exits, which is logged once.
	warned bool
}

// bootingNode is what a node has done during the boot.
type bootingNode struct {
	id           sut.NodeID
	awaits       []sut.NodeID // the nodes that it waits for; nil once it has been started
	mayRestart   bool
	hasResponded bool // at any time
	isUp         bool // it has responded since its last exit
	exits        []time.Duration
	restarts     int
	lastExit     cluster.Exit
	// lastLog is an excerpt from the log, taken at the last exit, since the output of the next
	// process may push the reason out of the excerpt.
	lastLog string
}

func newBootExits(r *run) *bootExits {
	d := deploy.Of(r.Spec.System)
	b := &bootExits{run: r, lastProgress: r.now(), hasServices: d != nil && len(d.Others) > 0}
	for i, n := range r.cluster.Nodes() {
		node := &bootingNode{id: n.ID, mayRestart: d != nil && i < len(d.Nodes) && d.Nodes[i].Restarts}
		if _, ok := r.cluster.Host(n.ID).(cluster.Pod); ok {
			node.awaits = r.Spec.System.Command(n, r.cluster.Nodes()).After
		}
		b.nodes = append(b.nodes, node)
	}
	return b
}

// recordResponses marks the nodes that reported a status as up.
func (b *bootExits) recordResponses(statuses map[sut.NodeID]sut.Status) {
	for _, n := range b.nodes {
		if _, responded := statuses[n.id]; responded {
			if !n.hasResponded {
				b.lastProgress = b.run.now()
			}
			n.hasResponded, n.isUp = true, true
		}
	}
}

// restart records an exit, and restarts the node if its Compose file has a restart policy. Nodes
// that join through a command-line flag often exit until another node leads. The result reports
// whether the node was restarted.
func (b *bootExits) restart(ctx context.Context, w *watcher, e cluster.Exit) bool {
	i := slices.IndexFunc(b.nodes, func(n *bootingNode) bool { return n.id == e.Node })
	if i < 0 {
		return false
	}
	r, n := b.run, b.nodes[i]
	n.exits = append(n.exits, r.now())
	n.lastExit, n.isUp = e, false
	shouldRestart := n.mayRestart && n.restarts < maxBootRestarts && !b.isCrashLoop()
	if shouldRestart {
		wait.Sleep(ctx, time.Duration(len(n.exits))*restartPause)
	}
	if err := r.collectLogs(ctx); err != nil { // the last output of the process may not have arrived
		r.Log.Warn("cannot collect the log of a node that exited", "node", n.id, "error", err)
	}
	n.lastLog = r.logExcerpt(n.id)
	if !shouldRestart {
		return false
	}
	n.restarts++
	r.Log.Info("restarting a node that exited during boot", "node", n.id, "code", e.Code)
	if len(n.exits) == warnAtExit && !b.warned {
		b.warned = true
		r.Log.Warn("still booting, but " + n.summary() + n.quoteLog())
	}
	w.send(ctx, observation(r.now(), logalarm.BootRestart, string(n.id),
		map[string]int{"code": e.Code, "crashes": r.alarms.endProcess(n.id)}))
	start := startFirst
	if n.hasResponded {
		start = func(ctx context.Context, h cluster.Host) error { return h.Start(ctx) }
	}
	if err := start(ctx, r.cluster.Host(n.id)); err != nil {
		// If the node exited again, the caller receives that exit next and handles it.
		r.Log.Debug("restart a node", "node", n.id, "error", err)
	}
	return true
}

// isCrashLoop reports whether further restarts are pointless: since lastProgress, every node that
// is not up has kept exiting for at least loopTime and a tenth of the boot limit. It is false for a
// cluster with other services, which report no status; the nodes may still be waiting for them.
func (b *bootExits) isCrashLoop() bool {
	minSpan := max(loopTime, b.run.BootLimit/10)
	mayStillComeUp := func(n *bootingNode) bool {
		first, _ := slices.BinarySearch(n.exits, b.lastProgress)
		exits := n.exits[first:]
		keepsExiting := len(exits) >= loopExits && exits[len(exits)-1]-exits[0] >= minSpan
		return !n.isUp && !keepsExiting
	}
	return !b.hasServices && !slices.ContainsFunc(b.nodes, mayStillComeUp)
}

// withExits returns the error of a failed boot, preceded by the exits of the nodes that are not up.
func (b *bootExits) withExits(err error) error {
	bootErr, _ := errors.AsType[*BootError](err)
	var lines []string
	var quotedNode *bootingNode
	for _, n := range b.nodes {
		if n.isUp || len(n.exits) == 0 {
			continue
		}
		lines = append(lines, n.summary())
		if quotedNode == nil || bootErr != nil && bootErr.Node == n.id {
			quotedNode = n
		}
	}
	if quotedNode == nil {
		return err
	}
	text := strings.Join(lines, "\n") + quotedNode.quoteLog()
	switch {
	case len(lines) == 1 && quotedNode.restarts == 0: // err is about the only exit
		text = err.Error()
	case bootErr != nil && bootErr.Ended: // err describes an exit that text already lists
	case bootErr != nil && bootErr.Tail == quotedNode.lastLog: // do not quote the same log twice
		text += "\n" + bootErr.Text
	default:
		text += "\n" + err.Error()
	}
	return exitsError{err, text}
}

func (n *bootingNode) summary() string {
	if len(n.exits) == 1 {
		return describeBootExit(n.lastExit)
	}
	return fmt.Sprintf("node %s exited %d times during startup, the last time with %s",
		n.id, len(n.exits), exitCodeOf(n.lastExit))
}

func (n *bootingNode) quoteLog() string {
	if n.lastLog == "" {
		return fmt.Sprintf("\n%s logged nothing before its last exit", n.id)
	}
	return fmt.Sprintf("\nFrom the log of %s, up to its last exit:\n%s", n.id, n.lastLog)
}

func describeBootExit(e cluster.Exit) string {
	return fmt.Sprintf("node %s exited with %s during startup", e.Node, exitCodeOf(e))
}

func exitCodeOf(e cluster.Exit) string {
	if e.OOM {
		return fmt.Sprintf("code %d (out of memory)", e.Code)
	}
	return fmt.Sprintf("code %d", e.Code)
}

// exitsError is the error of a boot in which nodes exited and did not come up again.
type exitsError struct {
	err  error
	text string
}

func (e exitsError) Error() string      { return e.text }
func (e exitsError) Unwrap() error      { return e.err }
func (exitsError) Is(target error) bool { return target == ErrNodesExited }

// ErrNodesExited matches the error of a boot that failed because nodes exited. Commands should then
// suggest no corrections to the system file.
var ErrNodesExited = errors.New("nodes exited during the boot")
