package docker

import (
	"bufio"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// pooledRuntime returns a runtime with a pool, and the image of testnode. The test fails if the
// pool says that it cannot reuse containers, or leaves something behind.
func pooledRuntime(t testing.TB, e *Engine) (*Runtime, string) {
	t.Helper()
	if versionNumbers(e.Kernel)[0] < 6 {
		t.Skip("needs a kernel that can remove connections in TIME-WAIT")
	}
	rt, image := sharingRuntime(t, e)
	p := NewPool(func(text string) { t.Errorf("the pool says: %s", text) })
	t.Cleanup(func() {
		idle := slices.Clone(p.idle)
		must(t, p.Close(context.Background()))
		for _, s := range idle {
			for id, pooled := range s.pods {
				if pooled.state != podClean {
					t.Errorf("the idle pod %s has the state %d, want it clean", id, pooled.state)
				}
			}
			if left, err := e.left(context.Background(), s.id); err != nil || len(left) > 0 {
				t.Errorf("left of the pool: %v, %v", left, err)
			}
		}
	})
	rt.cfg.Pool = p
	return rt, image
}

// TestPooledRuntime is [TestRuntime] with one pool for all tests, so that each test gets pods that
// the earlier tests have broken.
func TestPooledRuntime(t *testing.T) {
	testConformance(t, func(e *Engine) (*Runtime, string) { return pooledRuntime(t, e) })
}

// litterer is a store that leaves something wherever it can.
type litterer struct {
	clustertest.System
	command sut.Command
}

func (l litterer) Command(sut.Node, []sut.Node) sut.Command { return l.command }

// littering returns the command of a litterer that also changes some files. A disk for faults
// covers its volume /data/wal.
func littering(user string, changes ...string) sut.Command {
	return sut.Command{Args: append([]string{"litter"}, changes...), DataDir: "/data", User: user,
		Unconfined: true, Writable: []string{"/cache", "/data/wal"},
		Files: map[string]string{"/etc/store": "first"}}
}

// littered is a cluster of one litterer.
type littered struct {
	*pooledCluster
	host *pod.Pod

	mu      sync.Mutex // guards the fields below
	lines   []string
	surveys [][]string // the lines of each start
}

func upLitterer(t *testing.T, rt *Runtime, spec cluster.Spec, cmd sut.Command) *littered {
	t.Helper()
	l := &littered{}
	spec.Run, spec.Nodes = newRun(t), 1
	if spec.System == nil {
		spec.System = litterer{command: cmd}
	}
	spec.Lines = func(_ sut.NodeID, line []byte) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if text, ok := strings.CutPrefix(string(line), "found "); ok {
			l.lines = append(l.lines, text)
		} else if text == "littered" {
			l.surveys, l.lines = append(l.surveys, l.lines), nil
		} else {
			t.Log(text)
		}
	}
	c, err := rt.Up(t.Context(), spec)
	must(t, err)
	t.Cleanup(func() { must(t, c.Down(context.Background())) })
	l.pooledCluster, l.host = c.(*pooledCluster), c.Host("n1").(*pod.Pod)
	return l
}

// survey returns what the nth process has found, counted from 1, once it has littered.
func (l *littered) survey(t *testing.T, n int) (found []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
	defer cancel()
	must(t, wait.Until(ctx, time.Millisecond, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.surveys) >= n {
			found = l.surveys[n-1]
		}
		return found != nil
	}))
	return found
}

// containerID returns the node's container. The cluster must be up.
func (l *littered) containerID() string { return l.nodes[0].containerID() }

func mustFindSame(t *testing.T, what string, want, got []string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// breakEverything leaves faults of each kind in force.
func breakEverything(t *testing.T, h *pod.Pod) {
	t.Helper()
	ctx := t.Context()
	errs := []error{h.CutClients(ctx, true),
		h.Shape(ctx, map[sut.NodeID]wire.Link{"n2": {Delay: time.Second}}, 1),
		h.SkewClocks(ctx, &wire.Skew{Offset: time.Hour}, nil), h.Limit(ctx, cluster.Limits{CPU: 0.5})}
	_, diskErr := h.BreakDisk(ctx, wire.DiskFaults{Write: true})
	_, moveErr := h.Move(ctx, true)
	for _, err := range append(errs, diskErr, moveErr, h.Freeze(ctx)) {
		if _, unable := errors.AsType[cluster.Unable](err); !unable {
			must(t, err)
		}
	}
}

func TestRunSeesNothingOfEarlierRun(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	rt, image := pooledRuntime(t, testEngine(t))
	for _, user := range []string{"", "1234"} {
		cmd := littering(user)
		first := upLitterer(t, rt, cluster.Spec{Image: image, Disk: true, Spares: 1}, cmd)
		want, id := first.survey(t, 1), first.containerID()
		breakEverything(t, first.host)
		must(t, first.Down(t.Context()))
		cmd.Env = map[string]string{"LITTER": "of the second run"}
		second := upLitterer(t, rt, cluster.Spec{Image: image}, cmd)
		second.survey(t, 1)
		must(t, second.Down(t.Context()))

		third := upLitterer(t, rt, cluster.Spec{Image: image, Disk: true}, littering(user))
		mustFindSame(t, "what the third run finds", want, third.survey(t, 1))
		if reused, _ := third.Borrowed(); !reused || third.containerID() != id {
			t.Errorf("user %q: the container was not reused", user)
		}
		if ahead, _, err := third.host.ReadClocks(t.Context()); err != nil || ahead != 0 {
			t.Errorf("its clock is %v ahead, %v", ahead, err)
		}
		mustBeReachable(t, third)
		if err := first.host.Signal(t.Context(), cluster.Kill); err == nil {
			t.Error("the first run could kill the node of the third")
		}
		must(t, third.Down(t.Context()))
	}
}

// mustBeReachable checks that the kernel of the node answers the client driver at its first
// address.
func mustBeReachable(t *testing.T, l *littered) {
	t.Helper()
	d, err := l.Driver(t.Context())
	must(t, err)
	_, err = d.Write([]byte("send " + l.Nodes()[0].Addr.String() + ":1 hello\n"))
	must(t, err)
	if response, err := bufio.NewReader(d).ReadString('\n'); !strings.Contains(response, "refused") {
		t.Errorf("a connection to a closed port: got %q, %v", response, err)
	}
}

func TestRestartKeepsWhatContainerRestartKeeps(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	rt, image := pooledRuntime(t, e)
	l := upLitterer(t, rt, cluster.Spec{Image: image}, littering("", "/etc/hosts"))
	first, began := l.survey(t, 1), time.Now()
	must(t, errors.Join(l.host.Signal(t.Context(), cluster.Kill), l.host.Start(t.Context())))
	second := strings.Join(l.survey(t, 2), "\n")
	for what, kept := range map[string]bool{"\n/litter ": true, "/data/litter ": true,
		"/cache/litter ": true, "/tmp/litter": true, "/dev/litter": false, "/dev/shm/litter": false,
		"/dev/mqueue/litter": false, "2 lines in sysvipc/shm": false, "4 processes": false,
		"localhost": true} {
		if strings.Contains(second, what) != kept {
			t.Errorf("%q: want kept %v, got:\n%s", what, kept, second)
		}
	}
	must(t, l.host.Join(t.Context(), littering("")))
	isConnections := func(line string) bool { return strings.HasSuffix(line, "net/tcp") }
	mustFindSame(t, "after a wipe", slices.DeleteFunc(first, isConnections),
		slices.DeleteFunc(l.survey(t, 3), isConnections))
	info, err := e.cli.ContainerInspect(t.Context(), l.containerID())
	must(t, err)
	if started, err := time.Parse(time.RFC3339Nano, info.State.StartedAt); !started.Before(began) {
		t.Errorf("the engine has started the container again at %v, %v", started, err)
	}
}

func TestChangedFilesAreReplacedAndThenRestored(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	rt, image := pooledRuntime(t, testEngine(t))
	var surveys [][]string
	var ids []string
	for range 3 {
		l := upLitterer(t, rt, cluster.Spec{Image: image}, littering("", "/etc/store", "/etc/hosts"))
		surveys, ids = append(surveys, l.survey(t, 1)), append(ids, l.containerID())
		must(t, l.Down(t.Context()))
	}
	mustFindSame(t, "in the new container", surveys[0], surveys[1])
	mustFindSame(t, "in the restored container", surveys[0], surveys[2])
	if ids[0] == ids[1] || ids[1] != ids[2] {
		t.Errorf("got the containers %.8s, want a new container for the second run only", ids)
	}
}

func TestMemoryLimitIsNotLeftToNextRun(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	rt, image := pooledRuntime(t, testEngine(t))
	first := upLitterer(t, rt, cluster.Spec{Image: image}, littering(""))
	want := first.survey(t, 1)
	if err := first.host.Limit(t.Context(), cluster.Limits{Memory: 1 << 30}); err != nil {
		t.Skip(err)
	}
	must(t, first.Down(t.Context()))
	second := upLitterer(t, rt, cluster.Spec{Image: image}, littering(""))
	mustFindSame(t, "what the second run finds", want, second.survey(t, 1))
}

func TestClustersSideBySideShareNothing(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	rt, image := pooledRuntime(t, testEngine(t))
	spec := cluster.Spec{Image: image}
	a := upLitterer(t, rt, spec, littering(""))
	want := a.survey(t, 1)
	b := upLitterer(t, rt, spec, littering(""))
	isHosts := func(line string) bool { return strings.HasPrefix(line, "/etc/hosts ") }
	mustFindSame(t, "what the other cluster finds", slices.DeleteFunc(slices.Clone(want), isHosts),
		slices.DeleteFunc(b.survey(t, 1), isHosts))
	must(t, a.Down(t.Context()))
	next := upLitterer(t, rt, spec, littering(""))
	mustFindSame(t, "what the next run finds", want, next.survey(t, 1))
	if state, err := b.host.State(t.Context()); state != cluster.Running {
		t.Errorf("the other cluster's node is %s, %v", state, err)
	}
	if clusters, _ := rt.cfg.Pool.Size(); clusters != 2 {
		t.Errorf("the pool has served %d clusters at once, want 2", clusters)
	}
}

func TestNodeRestartsAfterItsLauncherWasKilled(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	rt, image := pooledRuntime(t, e)
	l := upLitterer(t, rt, cluster.Spec{Image: image, Disk: true}, littering(""))
	want := l.survey(t, 1)
	must(t, e.cli.ContainerKill(t.Context(), l.containerID(), "KILL"))
	if x := <-l.Exits(); x.Asked || x.Code != beside.KilledCode {
		t.Errorf("got %+v, want an exit by SIGKILL that nobody asked for", x)
	}
	must(t, l.host.Start(t.Context()))
	if found := strings.Join(l.survey(t, 2), "\n"); !strings.Contains(found, "/data/litter ") {
		t.Errorf("its data is lost:\n%s", found)
	}
	must(t, l.Down(t.Context()))
	next := upLitterer(t, rt, cluster.Spec{Image: image, Disk: true}, littering(""))
	mustFindSame(t, "what the next run finds", want, next.survey(t, 1))
}

func TestPoolSaysOnceWhyItCannotBeUsed(t *testing.T) {
	var told []string
	p := NewPool(func(text string) { told = append(told, text) })
	rt := New(&Engine{}, Config{Pool: p})
	for range 2 {
		if _, err := rt.upInPool(t.Context(), cluster.Spec{}); !errors.Is(err, errNoPool) {
			t.Errorf("got %v, want %v", err, errNoPool)
		}
	}
	want := []string{"each run gets new containers, which takes longer: the engine cannot mount " +
		"files of this machine"}
	mustFindSame(t, "what the pool has said", want, told)
}

func TestRunTakesTheTestbedThatFitsBest(t *testing.T) {
	testbedOf := func(id, shape string, nodes int) *testbed {
		s := &testbed{id: id, poolKey: shape, pods: map[sut.NodeID]*pooledPod{"driver1": {}}}
		for i := range nodes {
			s.pods[sut.NodeID(strconv.Itoa(i))] = &pooledPod{}
		}
		return s
	}
	idle := []*testbed{testbedOf("oldest", "b", 3), testbedOf("seven", "a", 7),
		testbedOf("three", "a", 3), testbedOf("five", "a", 5)}
	for _, c := range []struct {
		shape string
		nodes int
		want  string
	}{{"a", 1, "three"}, {"a", 4, "five"}, {"a", 9, "seven"}, {"c", 3, "oldest"}} {
		p := &Pool{idle: slices.Clone(idle)}
		if s, err := p.takeIdle(c.shape, c.nodes); err != nil || s.id != c.want || len(p.idle) != 3 {
			t.Errorf("%+v: got %s, %v", c, s.id, err)
		}
	}
	if s, _ := (&Pool{idle: slices.Clone(idle[1:])}).takeIdle("c", 3); s != nil {
		t.Errorf("a pool with space gave up the testbed %s", s.id)
	}
}

// besideJob is a litterer beside a job that litters in a volume before the node starts.
type besideJob struct {
	litterer
	readOnly bool // the node cannot write to that volume
}

func (c besideJob) Deployment() *deploy.Cluster {
	return &deploy.Cluster{
		Nodes: []deploy.Service{{Name: "store", Hostname: "store", Data: "/data",
			Volumes: []deploy.Volume{{Name: "shared", Path: "/shared", ReadOnly: c.readOnly}},
			Needs:   map[string]deploy.Condition{"job": deploy.Completed}}},
		Others: []deploy.Service{{Name: "job", Command: []string{"once", "/shared", "/own"},
			Volumes: []deploy.Volume{{Name: "shared", Path: "/shared"}, {Name: "own", Path: "/own"}}}},
	}
}

func TestServicesAndTheirVolumesAreNewInEachRun(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	rt, image := pooledRuntime(t, testEngine(t))
	var told []string
	rt.cfg.Pool.notify = func(text string) { told = append(told, text) }
	for _, readOnly := range []bool{false, true} {
		var surveys [][]string
		for i := range 3 { // the job fails if it finds its files
			l := upLitterer(t, rt, cluster.Spec{Image: image, System: besideJob{
				litterer{command: sut.Command{Args: []string{"litter"}}}, readOnly}}, sut.Command{})
			surveys = append(surveys, l.survey(t, 1))
			if reused, _ := l.Borrowed(); reused != (i > 0) {
				t.Errorf("read-only %v, run %d: got reused %v", readOnly, i+1, reused)
			}
			must(t, l.Down(t.Context()))
		}
		mustFindSame(t, "what the third run finds", surveys[0], surveys[2])
		if (len(told) == 1) != readOnly { // the node's container must be replaced then
			t.Errorf("read-only %v: the pool has said %q", readOnly, told)
		}
	}
}
