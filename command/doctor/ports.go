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
	"github.com/raftcheck/raftcheck/harness/observe/api"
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
	notTried trialResult = iota
	noResponse
	reportedStatus
	acceptedWrite
)

// tryPorts sends the file's requests to the open ports of each kind of node, since the file
// may name the wrong port or the wrong kind. It records the result in sc.nodes.
func (sc *SystemCheck) tryPorts(ctx context.Context, c cluster.Cluster) {
	trials := 0
	for _, kind := range kindsOf(sc.file, sc.spec.Capabilities.Kinds, sc.nodes) {
		for _, port := range kind.candidatePorts() {
			trials++
			if trials > maxTrials {
				return
			}
			result := sc.tryPort(ctx, c, kind, port)
			for i, n := range sc.nodes {
				if kind.has(n) && result > n.trial {
					sc.nodes[i].trial, sc.nodes[i].trialPort = result, port
				}
			}
			if result == acceptedWrite {
				break
			}
		}
	}
}

// candidatePorts returns the ports that all nodes of the kind have open. The file's port comes
// first, so that it stays if it works, and the ports that the nodes use among themselves come last.
func (c *comparison) candidatePorts() []uint16 {
	if len(c.nodes) == 0 || c.filePort(0) == 0 && c.kind.Name == "" {
		return nil
	}
	var first, middle, last []uint16
	for _, port := range c.nodes[0].ports() {
		isClosed := func(n node) bool { return !slices.Contains(n.ports(), port) }
		if slices.ContainsFunc(c.nodes, isClosed) {
			continue
		}
		switch {
		case port == c.filePort(0):
			first = append(first, port)
		case c.peersUse(port):
			last = append(last, port)
		default:
			middle = append(middle, port)
		}
	}
	return slices.Concat(first, middle, last)
}

// tryPort sends requests to one port of the nodes of a kind.
func (sc *SystemCheck) tryPort(
	ctx context.Context, c cluster.Cluster, kind *comparison, port uint16,
) trialResult {
	text := strings.ReplaceAll(sc.spec.Config.SystemSpec, "\r\n", "\n")
	keys := slices.Concat(kind.keys, []string{"port"})
	text, isEdited := edit{keys: keys, value: fmt.Sprint(port)}.apply(text)
	if isEdited && !kind.kind.Serves {
		text, isEdited = kind.setServes(true, "").apply(text)
	}
	if !isEdited {
		return notTried
	}
	clients, err := sc.spec.ClientsOf(ctx, c, text)
	if err != nil {
		return notTried
	}
	defer clients.Close()
	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	write := sc.firstWrite()
	result := noResponse
	// Status requests also carry out the steps of init, after which the nodes need time to elect.
	_ = wait.Until(ctx, trialTime/10, func() bool {
		hasStatus := sc.sendTrial(ctx, clients, kind, write, &result)
		mayServeLater := hasStatus || sc.file.Has("init")
		return result == acceptedWrite || !mayServeLater
	})
	return result
}

// sendTrial sends a status request and a write to each node of a kind, until one accepts the write.
// It updates result if it gets a better one, and reports whether a voter returned its status.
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
		done := clients.Do(ctx, write).Op
		if response, _ := api.ResultOf(&done); done.Type == history.Ok && !response.Refused {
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
		op, _ = ops.Next(0, 0)
		if !op.OnlyReads() {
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

// correctServing adds edits if the file is wrong about which kinds of node serve clients. served
// has an entry for each node that got requests of the run, which is true if any of them succeeded.
func correctServing(all []*comparison, served map[string]bool) {
	works := func(c *comparison) bool {
		return slices.ContainsFunc(c.nodes, func(n node) bool {
			return served[string(n.ID)] || n.trial == acceptedWrite
		})
	}
	wasTried := func(n node) bool {
		_, gotRequests := served[string(n.ID)]
		return gotRequests || n.trial != notTried
	}
	i := slices.IndexFunc(all, works)
	if i < 0 {
		return
	}
	mayServe := func(c *comparison) bool {
		return c.kind.Serves && (works(c) || !slices.ContainsFunc(c.nodes, wasTried))
	}
	if !slices.ContainsFunc(all, mayServe) {
		all[i].edits = append(all[i].edits, all[i].setServes(true, "these nodes accepted a write"))
	}
	for _, c := range all {
		if c.kind.Serves && !c.kind.Votes && !mayServe(c) {
			c.edits = append(c.edits, c.setServes(false, "these nodes served no request"))
		}
	}
}
