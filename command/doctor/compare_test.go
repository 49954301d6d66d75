package doctor

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

func TestCompare(t *testing.T) {
	listen := func(addrs ...string) (all []netip.AddrPort) {
		for _, a := range addrs {
			all = append(all, netip.MustParseAddrPort(a))
		}
		return all
	}
	for _, c := range []struct {
		name          string
		change        func(i int, n *node)
		edits, remark string
	}{
		{"a right file stays", func(int, *node) {}, "[]", "correct the requests"},
		{"the port of the peers is not for clients", func(_ int, n *node) {
			n.Listens, n.Remotes = listen("[::]:70", "[::]:90", "127.0.0.11:5"), listen("10.0.0.1:70")
		}, "[port: 90]", "Nothing listens on port 80"},
		{"a loopback address is no wrong port", func(_ int, n *node) {
			n.Listens = listen("[::]:70", "127.0.0.1:80")
		}, "[]", "loopback"},
		{"a late node has no wrong port", func(i int, n *node) {
			n.Listens = listen("[::]:70", "[::]:80")[:i+1]
		}, "[]", "n1 has not opened"},
		{"a port of the Compose file is no wrong port", func(_ int, n *node) {
			n.Listens, n.exposedPorts = listen("[::]:70"), []int{70, 80}
		}, "[]", "not finished starting"},
		{"logs are no data", func(i int, n *node) {
			n.Written = []footprint.Directory{{Path: "/var/log/s", Files: 9, Bytes: 9},
				{Path: fmt.Sprint("/s", i), Files: 1}}
		}, "[node.data: [/s0, /s1]]", "outside of node.data"},
		{"a volume must not hide the program", func(_ int, n *node) {
			n.Written = []footprint.Directory{{Path: "/app", Files: 1, Shared: true}}
		}, "[]", "make the store write to /data"},
		{"a store that never syncs keeps its directory", func(_ int, n *node) {
			n.syncs, n.Written = new(uint64), append(n.Written, footprint.Directory{Path: "/x", Files: 1})
		}, "[]", "No file in /data was synced"},
		{"the paths move with their nodes", func(i int, n *node) {
			n.storeID, n.dataDir = fmt.Sprint("n", 2-i), "/"+n.service
			n.Written[0].Path = n.dataDir
		}, "[compose.nodes: [b, a] node.data: [/b, /a]]", "different order"},
	} {
		t.Run(c.name, func(t *testing.T) {
			nodes := []node{{service: "a"}, {service: "b"}}
			for i := range nodes {
				n := &nodes[i]
				n.ID, n.Addr = sut.NodeID(fmt.Sprint("n", i+1)), netip.AddrFrom4([4]byte{10, 0, 0, byte(i)})
				n.dataDir, n.Listens = "/data", listen("[::]:80")
				n.Written = []footprint.Directory{{Path: "/data", Files: 1}}
				c.change(i, n)
			}
			file, err := yamldoc.Parse("f", "port: 80")
			if err != nil {
				t.Fatal(err)
			}
			exited := fmt.Sprint(compare(file, nil, nodes, nodesExited)[0].edits)
			if strings.Contains(exited, "port") {
				t.Errorf("got %s after nodes exited, want no other port", exited)
			}
			got := compare(file, nil, nodes, neverServed)[0]
			if fmt.Sprint(got.edits) != c.edits || !strings.Contains(fmt.Sprint(got.remarks), c.remark) {
				t.Errorf("got %v and %q, want %s and %q", got.edits, got.remarks, c.edits, c.remark)
			}
		})
	}
}

func TestTheLeadersIDIsNotANodesID(t *testing.T) {
	nodes := []node{{Node: sut.Node{ID: "n1"}}, {Node: sut.Node{ID: "n2"}}}
	findStoreIDs(nodes, "", map[string]string{
		"n1": `200 {"leader":{"id":8},"node_id":9}`, "n2": `200 {"leader":{"id":8},"node_id":8}`})
	if nodes[0].storeID != "9" || nodes[1].storeID != "8" {
		t.Errorf("got %q and %q, want 9 and 8", nodes[0].storeID, nodes[1].storeID)
	}
}

// slowStarter is the host of a node that listens at once, and computes for a minute. At first
// it only waits for a CPU.
type slowStarter struct {
	cluster.Pod
	began time.Time
}

func (slowStarter) Footprint(context.Context, footprint.Args) (footprint.Footprint, error) {
	return footprint.Footprint{Listens: []netip.AddrPort{netip.MustParseAddrPort("[::]:70")}}, nil
}

func (s slowStarter) Usage(context.Context) (wire.UsageResult, error) {
	waited := min(time.Since(s.began), 28*time.Second)
	return wire.UsageResult{CPU: min(time.Since(s.began), time.Minute) - waited, Waited: waited}, nil
}

type singleNode struct {
	cluster.Cluster
	host cluster.Host
}

func (singleNode) Nodes() []sut.Node              { return []sut.Node{{ID: "n1"}} }
func (s singleNode) Host(sut.NodeID) cluster.Host { return s.host }

func TestABootStallsOnlyWhenTheNodesIdle(t *testing.T) {
	for lateUntil, want := range map[time.Duration]time.Duration{
		0: 80 * time.Second, 3 * time.Minute: 200 * time.Second,
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			stalled := awaitStall(t.Context(), singleNode{host: slowStarter{began: began}},
				20*time.Second, func() bool { return time.Since(began) <= lateUntil })
			if took := time.Since(began); !stalled || took != want {
				t.Errorf("got %v after %v, want true after %v", stalled, took, want)
			}
		})
	}
}
