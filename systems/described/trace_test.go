package described

import (
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestOnlyNodesWithATraceAreAskedToCountPadding(t *testing.T) {
	example, err := os.ReadFile("../../examples/raftnode.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{"trace: true": "count", "trace: false": ""} {
		spec := strings.Replace(string(example), "trace: true", line, 1)
		s, err := New(sut.Ref{Name: "raftnode.yaml", Spec: spec})
		if err != nil {
			t.Fatal(err)
		}
		n := sut.Node{ID: "n1", Addr: netip.IPv6Loopback()}
		if got := s.Command(n, []sut.Node{n}).Env["RAFTCHECK_TRACE_PADDING"]; got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
