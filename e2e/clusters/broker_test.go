package clusters

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// withBroker returns a raftcheck that runs in a directory with testdata/broker and its system file
// broker.yaml. replacements are pairs of an old and a new text of that file.
func withBroker(t *testing.T, replacements ...string) command {
	t.Helper()
	testenv.SkipUnlessLong(t)
	needLocalRuntime(t)
	t.Parallel()
	c := raftcheck
	c.dir = t.TempDir()
	must(t, compile("e2e/clusters/testdata/broker",
		filepath.Join(c.dir, "broker"), static()))
	addFile(t, filepath.Join(c.dir, "broker.yaml"),
		strings.NewReplacer(replacements...).Replace(readFile(t, "testdata/broker.yaml")))
	return c
}

// testBroker returns the arguments of a test that end with the time limit.
func testBroker(flags, timeLimit string) []string {
	return strings.Fields("test --system broker.yaml --runtime local --seed 1 --quiet " + flags +
		" --time-limit " + timeLimit)
}

// requireOutput ends the test unless output has each text, however its lines are wrapped.
func requireOutput(t *testing.T, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(output), " "), text) {
			t.Fatalf("the output lacks %q", text)
		}
	}
}

func TestEachAnomalyOfALogIsFoundAndReplayedFromItsHistory(t *testing.T) {
	for bug, class := range map[string]string{
		"lose": "lost message", "misplace": "inconsistent offsets", "refuse": "refused but done",
		"invent": "phantom", "duplicate": "duplicated", "reorder": "offsets out of order",
		"skip": "skipped message", "rewind": "reader went back",
	} {
		t.Run(bug, func(t *testing.T) {
			c := withBroker(t)
			code, _, _ := c.runUntilDecided(t,
				testBroker("--nodes 1 --faults none --recovery-limit 2s --system-option bug="+bug, "2s")...)
			// The headline may be another true finding: a reader may miss a message that is out of order.
			requireOutput(t, readFile(t, c.dir, "store/latest/report.json"), `"class": "`+class+`"`)
			addFile(t, filepath.Join(c.dir, "saved", "history.jsonl"),
				readFile(t, c.dir, "store/latest/history.jsonl"))
			replayCode, _, _ := c.run(t, "replay", "saved/history.jsonl", "--trust", "--failure", class)
			if code != exit.Invalid || replayCode != exit.Invalid {
				t.Errorf("got the exit codes %d and %d, want invalid twice", code, replayCode)
			}
		})
	}
}

func TestABrokerMayStoreAMessageTwiceIfItsFileSaysSo(t *testing.T) {
	c := withBroker(t, "port:", "waive: [duplicates]\nport:")
	out, _ := c.requireValid(t,
		testBroker("--nodes 1 --faults none --system-option bug=duplicate", "2s")...)
	requireOutput(t, out, "waived no message is stored twice")
}

const (
	// withBus adds a second kind, without which the broker does not start.
	withBus = `kinds:
  - {name: broker, count: 1, votes: true, serves: true, after: [bus],
     node: {args: ['-bus={{(index .Kinds.bus 0).Addr}}:8000',
                   '-configs=["/etc/broker/a","/etc/b","/c","/data/d/e"]']}}
  - {name: bus, count: 1, votes: false, serves: false, node: {args: [-be-bus], data: []}}
port:`
	withFiles = `  files: {/etc/broker/a: &id "id={{.Node.ID}}", /etc/b: *id, /c: *id, /data/d/e: *id}
  first_args:`
)

func TestAnApplicationStartsInOrderWithItsFiles(t *testing.T) {
	for _, runtime := range []string{"local", "docker"} {
		t.Run(runtime, func(t *testing.T) {
			if runtime == "docker" {
				testenv.NeedDocker(t, docker.Connect)
			}
			c := withBroker(t, "port:", withBus, "  first_args:", withFiles)
			c.requireValid(t, testBroker("--runtime "+runtime+" --faults kill:target=all", "8s")...)
		})
	}
}

func TestAFailedStartNamesTheMissingKey(t *testing.T) {
	t.Run("after", func(t *testing.T) {
		c := withBroker(t, "port:", strings.Replace(withBus, "after: [bus],", "", 1),
			"  first_args:", withFiles)
		_, _, said := c.run(t, testBroker("--faults none", "2s")...)
		requireOutput(t, said, `give it "after: [KIND]"`)
	})
	t.Run("first_args", func(t *testing.T) {
		c := withBroker(t, "\"]\n  first_args: [", "\", ")
		_, out, _ := c.run(t, testBroker("--nodes 1 --faults kill", "6s")...)
		requireOutput(t, out, `move it to "node.first_args"`)
	})
}

func TestTheCommandInTheWarningOnSyncsProvesTheLoss(t *testing.T) {
	c := withBroker(t)
	// The slow disk makes raftcheck count syncs.
	_, out, _ := c.run(t, testBroker("--nodes 1 --faults disk-slow --rate 400", "8s")...)
	requireOutput(t, out, "n1 hardly synced",
		"raftcheck test --nodes 1 --faults disk-power:target=all --system broker.yaml --runtime local")
	if code, _, _ := c.run(t, testBroker("--nodes 1 --faults disk-power:target=all", "6s")...); code !=
		exit.Invalid {
		t.Errorf("exit code %d after a power failure, want invalid", code)
	}
}

func TestDoctorTriesTheOtherKindsAndPorts(t *testing.T) {
	c := withBroker(t, "port: 8000", `port: 7000
kinds:
  - {name: broker, count: 1, votes: true, serves: false}
  - {name: worker, count: 1, votes: false, serves: true, port: 8000,
     node: {args: [-be-bus], data: []}}`)
	c.run(t, "doctor", "--system", "broker.yaml", "--runtime", "local", "--write", "--boot-limit=2m")
	requireOutput(t, readFile(t, c.dir, "broker.yaml"), "votes: true, port: 8000, serves: true}",
		"votes: false, serves: false, port: 8000")
}
