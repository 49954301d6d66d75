package described

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

func TestAStepOfInitOutlastsTheStatusRequest(t *testing.T) {
	for _, isStopped := range []bool{false, true} {
		ctx, endStatus := context.WithCancel(t.Context())
		var steps atomic.Int32
		respond := make(chan struct{})
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/form" && steps.Add(1) == 1 {
				endStatus()
				select {
				case <-respond:
				case <-r.Context().Done():
				}
			}
		}))
		t.Cleanup(server.Close)
		s := open(t, apiFile("{resp: [PING]}")+"init: {path: /form, answers: [{is: ok}]}", nil)
		addr := netip.MustParseAddrPort(server.Listener.Addr().String())
		s.spec.Ports = []uint16{addr.Port()}
		n := sut.Node{ID: "n1", Addr: addr.Addr()}
		if _, err := s.Status(ctx, n); !strings.Contains(fmt.Sprint(err), "n1: no response yet") {
			t.Errorf("got the error %v while the step was waiting", err)
		}
		if isStopped {
			s.CloseIdle()
		}
		close(respond)
		if _, err := s.Status(t.Context(), n); (err != nil) != isStopped || steps.Load() != 1 {
			t.Errorf("stopped: %v: got the error %v after %d steps", isStopped, err, steps.Load())
		}
	}
}

func TestARequestMayHaveAPortForEachNode(t *testing.T) {
	file := "kinds: [{name: a, count: 3, votes: true, serves: true}]\n" +
		"binary: store\nnode: {data: /data}\n" + apiFile("{resp: [PING], port: [71, 75, 73]}")
	s := open(t, file, nil)
	for i, want := range []uint16{71, 75, 73} {
		n := tmpl.Node{Number: i + 1, NumberInKind: i + 1}
		if got := s.spec.PortFor(&s.spec.API.Writes["w"].OpSpec, n); got != want {
			t.Errorf("node %d: got the port %d, want %d", i+1, got, want)
		}
	}
	_, err := New(sut.Ref{Name: "store.yaml", Spec: strings.Replace(file, ", 73", "", 1)})
	if !strings.Contains(fmt.Sprint(err), "one for each node") {
		t.Errorf("got the error %v for two ports", err)
	}
}
