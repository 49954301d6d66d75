package clustertest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// System starts testnodes.
type System struct {
	// Args are additional arguments for every node.
	Args []string
}

var _ sut.System = System{}

// port is the port of testnodes.
const port = 7000

// Name implements [sut.System].
func (System) Name() string { return "testnode" }

// Command implements [sut.System].
func (s System) Command(self sut.Node, all []sut.Node) sut.Command {
	args := []string{"node", "-id", string(self.ID), "-listen", addrOf(self), "-data", "/data"}
	for _, n := range all {
		if n.ID != self.ID {
			args = append(args, "-peer", string(n.ID)+"="+addrOf(n))
		}
	}
	return sut.Command{Args: append(args, s.Args...), DataDir: "/data"}
}

// Dial implements [sut.System]; testnodes have no clients.
func (System) Dial(context.Context, sut.Node) (sut.Conn, error) {
	return nil, errors.New("a testnode has no clients")
}

// Status implements [sut.System]; testnodes have no status.
func (System) Status(context.Context, sut.Node) (sut.Status, error) {
	return sut.Status{}, errors.New("a testnode has no status")
}

func addrOf(n sut.Node) string { return netip.AddrPortFrom(n.Addr, port).String() }

// Look is a status line in a testnode's log: what the node has observed since its start.
type Look struct {
	ID    sut.NodeID            `json:"id"`
	Boot  int                   `json:"boot"`  // number of starts on this disk
	Build string                `json:"build"` // name of the program
	Line  int                   `json:"line"`  // line number, from 1 at each start
	Wall  int64                 `json:"wall"`  // wall clock, in ns since 1970
	Mono  time.Duration         `json:"mono"`  // monotonic time since the start
	CPU   time.Duration         `json:"cpu"`   // CPU time used
	Recv  map[sut.NodeID]uint64 `json:"recv"`  // pings received, by sender
	Acked map[sut.NodeID]uint64 `json:"acked"` // pings echoed back, by receiver
	Dials map[sut.NodeID]uint64 `json:"dials"` // connections opened, by receiver
	RTT   map[sut.NodeID]int64  `json:"rtt"`   // last round-trip time in µs, by receiver
}

// readLooks returns the last n Looks in the log of a node, or all if n is 0. It ignores
// other lines, and a line that is still being written.
func readLooks(spec cluster.Spec, id sut.NodeID, n int) (all []Look, err error) {
	log, err := os.ReadFile(filepath.Join(spec.LogDir, string(id)+".log"))
	for _, line := range slices.Backward(bytes.Split(log, []byte("\n"))) {
		var l Look
		if json.Unmarshal(line, &l) != nil || l.ID != id {
			continue
		}
		all = append(all, l)
		if len(all) == n {
			break
		}
	}
	slices.Reverse(all)
	return all, err
}

// lastLook returns the last Look of a node.
func lastLook(t *testing.T, spec cluster.Spec, id sut.NodeID) Look {
	t.Helper()
	var all []Look
	eventually(t, "a line from "+string(id), func() (err error) {
		if all, err = readLooks(spec, id, 1); err == nil && len(all) == 0 {
			err = errors.New("it wrote none")
		}
		return err
	})
	return all[0]
}

// runsPrograms reports whether the nodes are testnodes. Other nodes log no status lines, so
// [awaitPings], [awaitSilence] and [awaitBoot] return at once for them.
func runsPrograms(spec cluster.Spec) bool {
	_, isTestnode := spec.System.(System)
	return isTestnode
}

// awaitPings waits until pings from one node arrive at another, and the logs of both show it.
func awaitPings(t *testing.T, spec cluster.Spec, from, to sut.NodeID) {
	t.Helper()
	if !runsPrograms(spec) {
		return
	}
	before := lastLook(t, spec, to).Recv[from]
	eventually(t, fmt.Sprintf("pings from %s at %s", from, to), func() error {
		if n := lastLook(t, spec, to).Recv[from]; n < before+10 {
			return fmt.Errorf("%d arrived before and %d now", before, n)
		}
		if lastLook(t, spec, from).Dials[to] == 0 {
			return errors.New("the sender has not logged its connection")
		}
		return nil
	})
}

// awaitSilence waits until pings from one node no longer arrive at another. It measures time by the
// pings that still arrive from a third node, n3.
func awaitSilence(t *testing.T, spec cluster.Spec, from, to sut.NodeID) {
	t.Helper()
	if !runsPrograms(spec) {
		return
	}
	const clock = sut.NodeID("n3")
	start := lastLook(t, spec, to)
	eventually(t, fmt.Sprintf("silence from %s at %s", from, to), func() error {
		now := lastLook(t, spec, to)
		if now.Recv[from] != start.Recv[from] {
			start = now
			return fmt.Errorf("pings still arrive: %d", now.Recv[from])
		}
		if referencePings := now.Recv[clock] - start.Recv[clock]; referencePings < 60 {
			return fmt.Errorf("only %d pings from %s meanwhile", referencePings, clock)
		}
		return nil
	})
}

// logText returns the log of a node.
func logText(t *testing.T, spec cluster.Spec, id sut.NodeID) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(spec.LogDir, string(id)+".log"))
	must(t, err)
	return string(b)
}

// sendCommand sends a command to a testnode from inside its network, and returns the response.
func sendCommand(t *testing.T, c cluster.Cluster, n sut.Node, text string) string {
	t.Helper()
	return startDriver(t, c)("send " + addrOf(n) + " " + text)
}

// startDriver starts a client driver, and returns a function that sends it a line and returns the
// response.
func startDriver(t *testing.T, c cluster.Cluster) func(line string) string {
	t.Helper()
	dh, ok := c.(cluster.DriverHost)
	if !ok {
		t.Skip("this runtime has no client driver")
	}
	d, err := dh.Driver(t.Context())
	must(t, err)
	t.Cleanup(func() { _ = d.Close() })
	rw := bufio.NewReadWriter(bufio.NewReader(d), bufio.NewWriter(d))
	return func(line string) string {
		t.Helper()
		return ask(t, rw, line)
	}
}

// ask sends a line to the driver and returns the response.
func ask(t *testing.T, d *bufio.ReadWriter, line string) string {
	t.Helper()
	_, err := d.WriteString(line + "\n")
	must(t, errors.Join(err, d.Flush()))
	response, err := d.ReadString('\n')
	must(t, err)
	return strings.TrimSpace(response)
}

// sortedIDs returns the names of the nodes.
func sortedIDs(nodes []sut.Node) []sut.NodeID {
	var names []sut.NodeID
	for _, n := range nodes {
		names = append(names, n.ID)
	}
	slices.Sort(names)
	return names
}
