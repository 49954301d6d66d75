package lifecycle

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// runningSuite has a search and controls, which a night must skip.
const runningSuite = `systems: [{name: store, system: store.yaml}]
search: true
controls: true
workloads: [register]
faults: [none]
time_limit: 2s
rate: 100
concurrency: 3
load: keys=2
`

// liveOnRunningCluster follows a failure of a store that the test deploys. The system file never
// changes, so raftcheck cannot tell the fix from the bug except by its runs.
func liveOnRunningCluster(t *testing.T, programs string) {
	t.Helper()
	s := &story{project: &project{dir: t.ArtifactDir(), programs: programs,
		kind: kind{bug: "stale-read", failure: "stale read", checker: "linearizability",
			setup: restoredCache}}}
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	defer listener.Close()
	system := strings.Replace(readFile(t, "testdata/store.yaml"), "port: 8080\nnode: {data: /data}",
		fmt.Sprintf("attach: {endpoints: [%q]}", listener.Addr()), 1)
	s.write(t, "store.yaml", system)
	s.write(t, "nightly.yaml", runningSuite)
	if !t.Run("with the bug", func(t *testing.T) {
		s.deploy(t, s.bug, listener)
		s.found(t)
		s.write(t, "history.jsonl", s.history)
		s.replayFails(t, "history.jsonl", "--system=store.yaml", "-n=1")
		s.replayFails(t, "kept", "--system=store.yaml")
		s.stillFailing(t)
	}) {
		return
	}
	s.deploy(t, fix, listener)
	code, result := s.night(t, "--budget=5s", "--budget-exhausted=ok")
	if code != exit.Unknown || len(result.Plans) == 0 || s.failureIn(result).State == "fixed" {
		t.Fatalf("a short night has the exit code %d and %+v, want an open failure", code, result)
	}
	s.fixed(t)
}

// deploy serves a build on a listener until the test ends.
func (p *project) deploy(t *testing.T, build string, listener *net.TCPListener) {
	t.Helper()
	socket, err := listener.File()
	must(t, err)
	defer socket.Close()
	root := t.TempDir()
	must(t, os.Mkdir(root+"/data", 0o755))
	cmd := exec.CommandContext(t.Context(), p.program(build))
	cmd.Env, cmd.ExtraFiles = []string{"STORE_ROOT=" + root}, []*os.File{socket}
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
}
