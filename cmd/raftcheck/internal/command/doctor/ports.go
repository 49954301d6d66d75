package doctor

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/workloads"
)

const (
	// maxTrials bounds the ports that doctor tries, since each needs a client driver of its own.
	maxTrials = 6
	// trialTime is how long a port may take to accept a write.
	trialTime = 5 * time.Second
)

// trialResult is how the nodes of a kind responded to the file's requests on some port.
type trialResult int

const (
	noResponse trialResult = iota
	reportedStatus
	acceptedWrite
)

// tryPorts sends the file's requests to the other open ports of each kind of node, since the file
// may name the wrong port or the wrong kind. It records the result in sc.nodes.
func (sc *SystemCheck) tryPorts(ctx context.Context, c cluster.Cluster) {
	trials := 0
	for _, kind := range kindsOf(sc.file, sc.spec.Capabilities.Kinds, sc.nodes) {
		for _, port := range kind.candidatePorts() {
			if trials++; trials > maxTrials {
				return
			}
			result := sc.tryPort(ctx, c, kind, port)
			for i, n := range sc.nodes {
				if kind.has(n) && result > n.trial {
					sc.nodes[i].trial, sc.nodes[i].trialPort = result, port
				}
			}
			if result == acceptedWrite {
				return
			}
		}
	}
}

// candidatePorts returns the ports that all nodes of the kind have open, and that clients have not
// tried yet. The ports that the nodes use among themselves come last.
func (c *comparison) candidatePorts() []uint16 {
	if len(c.nodes) == 0 || c.filePort(0) == 0 && c.kind.Name == "" {
		return nil
	}
	ports := slices.DeleteFunc(c.nodes[0].ports(), func(port uint16) bool {
		isClosed := func(n node) bool { return !slices.Contains(n.ports(), port) }
		return slices.ContainsFunc(c.nodes, isClosed) || c.kind.Serves && port == c.filePort(0)
	})
	peerPorts := slices.DeleteFunc(slices.Clone(ports), func(p uint16) bool { return !c.peersUse(p) })
	return append(slices.DeleteFunc(ports, c.peersUse), peerPorts...)
}

// tryPort sends requests to one port of the nodes of a kind.
func (sc *SystemCheck) tryPort(
	ctx context.Context, c cluster.Cluster, kind *comparison, port uint16,
) (result trialResult) {
	text := strings.ReplaceAll(sc.spec.Config.SystemSpec, "\r\n", "\n")
	text, _ = edit{keys: slices.Concat(kind.keys, []string{"port"}), value: fmt.Sprint(port)}.apply(text)
	if !kind.kind.Serves {
		text, _ = kind.setServes(true, "").apply(text)
	}
	clients, err := sc.spec.ClientsOf(ctx, c, text)
	if err != nil {
		return noResponse
	}
	defer clients.Close()
	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	write := sc.firstWrite()
	// Status requests also carry out the steps of init, after which the nodes need time to elect.
	_ = wait.Until(ctx, trialTime/10, func() bool {
		hasStatus := sc.sendTrial(ctx, clients, kind, write, &result)
		return result == acceptedWrite || !hasStatus && !sc.file.Has("init")
	})
	return result
}

// sendTrial sends a status request and a write to each node of a kind, and raises result. It
// reports whether a voter responded to the status request.
func (sc *SystemCheck) sendTrial(
	ctx context.Context, clients harness.Clients, kind *comparison, write history.Op,
	result *trialResult,
) (hasStatus bool) {
	for i, n := range kind.nodes {
		if _, err := clients.Status(ctx, n.ID); err == nil && kind.kind.Votes {
			hasStatus = true
			if !sc.hasReportedStatus(n) {
				*result = max(*result, reportedStatus)
			}
		}
		write.Process, write.Node = history.Process(i), string(n.ID)
		if clients.Do(ctx, write).Op.Type == history.Ok {
			*result = acceptedWrite
			break
		}
	}
	return hasStatus
}

// hasReportedStatus reports whether a node has responded to a status request of the run.
func (sc *SystemCheck) hasReportedStatus(n node) bool {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	_, reported := sc.responses[string(n.ID)]
	return reported
}

// firstWrite returns a write of the workload. A read would prove little, since any HTTP server says
// that a key is not found.
func (sc *SystemCheck) firstWrite() (op history.Op) {
	const maxAttempts = 100
	ops := sc.spec.Workload.Operations(rand.New(rand.NewPCG(1, 0)), workloads.Load{})
	for range maxAttempts {
		if op, _ = ops.Next(0, 0); !op.OnlyReads() {
			break
		}
	}
	op.Type = history.Invoke
	return op
}

// setServes returns the edit that says whether the kind serves clients.
func (c *comparison) setServes(serves bool, reason string) edit {
	return edit{keys: slices.Concat(c.keys, []string{"serves"}), value: strconv.FormatBool(serves),
		reason: reason}
}

// correctServing adds edits if the kinds that accepted writes are not those that the file says.
// hasServed reports whether a node has served any request of the run.
func correctServing(all []*comparison, hasServed func(node) bool) {
	serves := func(c *comparison) bool {
		return slices.ContainsFunc(c.nodes, func(n node) bool {
			return hasServed(n) || n.trial == acceptedWrite
		})
	}
	if len(all) < 2 || !slices.ContainsFunc(all, serves) {
		return
	}
	for _, c := range all {
		switch {
		case serves(c) && !c.kind.Serves:
			c.edits = append(c.edits, c.setServes(true, "these nodes accepted a write"))
		case !serves(c) && c.kind.Serves && !c.kind.Votes:
			c.edits = append(c.edits, c.setServes(false, "these nodes served no request"))
		}
	}
}
