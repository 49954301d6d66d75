package clusters

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// behindGateways puts the nodes of examples/raftnode.yaml behind another program.
const behindGateways = `
kinds:
  - {name: server, count: 3, votes: true, serves: false}
  - name: gateway
    count: 2
    votes: false
    serves: true
    binary: gateway
    port: 8000
    node: {args: ['{{nodes "ADDR:7000" "," .Nodes}}'], data: []}
`

func TestClientsReachAStoreThroughItsGateways(t *testing.T) {
	testenv.SkipUnlessLong(t)
	needLocalRuntime(t)
	t.Parallel()
	dir := t.TempDir()
	must(t, compile("e2e/clusters/testdata/gateway",
		filepath.Join(dir, "gateway"), nil))
	system, c := filepath.Join(dir, "system.yaml"), raftcheck
	addFile(t, system, readFile(t, checkout, "examples/raftnode.yaml")+behindGateways)
	if code, _, said := c.run(t, "test", "--system", system, "--nodes", "5"); code != exit.Usage ||
		!strings.Contains(said, "3 voters") {
		t.Errorf("--nodes 5: exit code %d, want a refusal", code)
	}
	c.requireValid(t, "test", "--system", system, "--runtime", "local", "--runs-dir", dir,
		"--binary", raftnode, "--workload", "register", "--seed", "1", "--quiet",
		"--faults", "kill:target=one-gateway,membership-add", "--time-limit", "10s")
	h, err := history.ReadFile(filepath.Join(dir, "latest", "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	if images := h.Header.Images; len(images) != 5 || images["n3"] == images["n4"] {
		t.Errorf("got the images %v, want another image for n4 and n5", images)
	}
	for op := range h.Ops.All() {
		if op.Process.IsClient() && h.Header.Kinds.Of(op.Node).Name != "gateway" {
			t.Fatalf("a client went to %s, which is not a gateway", op.Node)
		}
	}
	if log, err := os.ReadFile(filepath.Join(dir, "latest/nodes/n6.log")); len(log) == 0 {
		t.Errorf("the new member n6 has no log: %v", err)
	}
}
