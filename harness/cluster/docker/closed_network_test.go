package docker

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// openSystem may reach other hosts.
type openSystem struct{ clustertest.System }

func (openSystem) OpenNetwork() bool { return true }

// TestOnlyAnOpenNetworkReachesThisMachine has a service of this machine as the other host.
func TestOnlyAnOpenNetworkReachesThisMachine(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	image := testImage(t, e)
	// up starts a cluster. dial makes its client driver, and then its node, connect to an address.
	up := func(spec cluster.Spec) (gateway netip.Addr, dial func(netip.AddrPort) [2]string) {
		spec.Run, spec.Image, spec.Nodes = newRun(t), image, 1
		c, err := testRuntime(t, e, image).Up(t.Context(), spec)
		must(t, err)
		t.Cleanup(func() { must(t, c.Down(context.Background())) })
		driver, err := c.(cluster.DriverHost).Driver(t.Context())
		must(t, err)
		node, responses := c.Nodes()[0].Addr, bufio.NewScanner(driver)
		return pod.Address(netip.PrefixFrom(node, 24), pod.Gateway),
			func(to netip.AddrPort) (got [2]string) {
				_, err := fmt.Fprintf(driver, "dial %v\nsend %v:7000 dial %[1]v\n", to, node)
				must(t, err)
				for i := range got {
					responses.Scan()
					got[i] = responses.Text()
				}
				return got
			}
	}
	openGateway, dialOpen := up(cluster.Spec{System: openSystem{}})
	closedGateway, dialClosed := up(cluster.Spec{System: clustertest.System{}})
	if !inUseHere(netip.PrefixFrom(openGateway, 24)) {
		t.Skip("the engine runs on another machine")
	}
	service, err := net.Listen("tcp4", ":0")
	must(t, err)
	defer service.Close()
	port := service.Addr().(*net.TCPAddr).AddrPort().Port()
	if got := dialOpen(netip.AddrPortFrom(openGateway, port)); got[1] != "connected" {
		t.Fatalf("from the open network: got %q, want connections", got)
	}
	for _, machine := range []netip.Addr{closedGateway, openGateway} {
		for _, got := range dialClosed(netip.AddrPortFrom(machine, port)) {
			if !strings.HasPrefix(got, "error: dial tcp "+machine.String()) ||
				!strings.HasSuffix(got, "refused") {
				t.Errorf("from the closed network to %v: got %q, want a refusal", machine, got)
			}
		}
	}
}

// TestAttemptsOfClientDriversAreNoticed has two drivers, since only the first has a pod in a pool.
// The second run in the pool needs their names and addresses again.
func TestAttemptsOfClientDriversAreNoticed(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	rt, image := pooledRuntime(t, testEngine(t))
	for run := range 2 {
		c, err := rt.Up(t.Context(),
			cluster.Spec{Run: newRun(t), System: clustertest.System{}, Image: image, Nodes: 1})
		must(t, err)
		t.Cleanup(func() { must(t, c.Down(context.Background())) })
		want := []string{fmt.Sprintf("a%d.invalid", run), fmt.Sprintf("b%d.invalid", run)}
		for _, host := range want {
			driver, err := c.(cluster.DriverHost).Driver(t.Context())
			must(t, err)
			_, err = fmt.Fprintf(driver, "dial %s:9\n", host)
			must(t, err)
			bufio.NewScanner(driver).Scan()
		}
		ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
		defer cancel()
		var got []string
		for ; !slices.Equal(got, want) && ctx.Err() == nil; wait.Sleep(ctx, 10*time.Millisecond) {
			got = c.(cluster.Managed).Refused(t.Context()).Hosts
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		must(t, c.Down(t.Context()))
	}
}
