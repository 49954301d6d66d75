package pod

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestACommandGetsAnotherAddress(t *testing.T) {
	at := func(a string) sut.Command {
		return sut.Command{Entrypoint: []string{"start", a}, Env: map[string]string{"NAME": "node@" + a},
			Args: []string{"--peers=" + a + ":1,10.0.0.111:1,110.0.0.11:1," + a}}
	}
	first := netip.MustParseAddr("10.0.0.11")
	other, _ := secondAddress(first)
	cmd := at("10.0.0.11")
	if diff := cmp.Diff(at("10.0.0.211"), withAddress(cmd, first, other)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(at("10.0.0.11"), cmd); diff != "" {
		t.Errorf("the first command has changed:\n%s", diff)
	}
	if a, ok := secondAddress(netip.MustParseAddr("10.0.0.55")); ok {
		t.Errorf("the 45th node gets %v", a)
	}
}
