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

// Look is a line of a testnode's log: what the node has observed since its start.
type Look struct {
	ID    sut.NodeID            `json:"id"`
	Boot  int                   `json:"boot"`
	Build string                `json:"build"`
	Line  int                   `json:"line"`
	Wall  int64                 `json:"wall"`
	Mono  time.Duration         `json:"mono"`
	CPU   time.Duration         `json:"cpu"`
	Recv  map[sut.NodeID]uint64 `json:"recv"`
	Acked map[sut.NodeID]uint64 `json:"acked"`
	Dials map[sut.NodeID]uint64 `json:"dials"`
	RTT   map[sut.NodeID]int64  `json:"rtt"`
}

// looks returns the last n Looks in the log of a node, or all if n is 0. It ignores
// other lines, and a line that is still being written.
func looks(spec cluster.Spec, id sut.NodeID, n int) (all []Look, err error) {
	log, err := os.ReadFile(filepath.Join(spec.LogDir, string(id)+".log"))
	for _, line := range slices.Backward(bytes.Split(log, []byte("\n"))) {
		var l Look
		if json.Unmarshal(line, &l) != nil || l.ID != id {
			continue
		}
		if all = append(all, l); len(all) == n {
			break
		}
	}
	slices.Reverse(all)
	return all, err
}

// last returns the last Look of a node.
func last(t *testing.T, spec cluster.Spec, id sut.NodeID) Look {
	t.Helper()
	var all []Look
	eventually(t, "a line from "+string(id), func() (err error) {
		if all, err = looks(spec, id, 1); err == nil && len(all) == 0 {
			err = errors.New("it wrote none")
		}
		return err
	})
	return all[0]
}

// runsPrograms reports whether the nodes are testnodes. If not, the functions below do nothing.
func runsPrograms(spec cluster.Spec) bool {
	_, is := spec.System.(System)
	return is
}

// flows waits until pings from one node arrive at another.
func flows(t *testing.T, spec cluster.Spec, from, to sut.NodeID) {
	t.Helper()
	if !runsPrograms(spec) {
		return
	}
	before := last(t, spec, to).Recv[from]
	eventually(t, fmt.Sprintf("pings from %s at %s", from, to), func() error {
		if n := last(t, spec, to).Recv[from]; n < before+10 {
			return fmt.Errorf("%d arrived before and %d now", before, n)
		}
		return nil
	})
}

// silent waits until pings from one node no longer arrive at another. It measures time by the pings
// that still arrive from a third node, n3.
func silent(t *testing.T, spec cluster.Spec, from, to sut.NodeID) {
	t.Helper()
	if !runsPrograms(spec) {
		return
	}
	const clock = sut.NodeID("n3")
	start := last(t, spec, to)
	eventually(t, fmt.Sprintf("silence from %s at %s", from, to), func() error {
		now := last(t, spec, to)
		if now.Recv[from] != start.Recv[from] {
			start = now
			return fmt.Errorf("pings still arrive: %d", now.Recv[from])
		}
		if beats := now.Recv[clock] - start.Recv[clock]; beats < 60 {
			return fmt.Errorf("only %d pings from %s meanwhile", beats, clock)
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

// sendCommand sends a command to a testnode from inside its network, and returns the answer.
func sendCommand(t *testing.T, c cluster.Cluster, n sut.Node, text string) string {
	t.Helper()
	return driverOf(t, c)("send " + addrOf(n) + " " + text)
}

// driverOf starts a client driver, and returns a function that sends it a line and returns the
// answer.
func driverOf(t *testing.T, c cluster.Cluster) func(line string) string {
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

// ask sends a line to the driver and returns the answer.
func ask(t *testing.T, d *bufio.ReadWriter, line string) string {
	t.Helper()
	_, err := d.WriteString(line + "\n")
	must(t, errors.Join(err, d.Flush()))
	answer, err := d.ReadString('\n')
	must(t, err)
	return strings.TrimSpace(answer)
}

// ids returns the names of the nodes.
func ids(nodes []sut.Node) []sut.NodeID {
	var names []sut.NodeID
	for _, n := range nodes {
		names = append(names, n.ID)
	}
	slices.Sort(names)
	return names
}
