package harness_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// slowClients get no status from a node before its time.
type slowClients struct {
	harness.Clients
	now  func() time.Duration
	upAt map[sut.NodeID]time.Duration
}

func (c slowClients) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if c.now() < c.upAt[id] {
		return sut.Status{}, errors.New("connection refused")
	}
	return c.Clients.Status(ctx, id)
}

func TestABootExplainsExits(t *testing.T) {
	type times = map[sut.NodeID]time.Duration
	for _, c := range []struct {
		name  string
		exits int // of n1, one in 11 seconds
		upAt  times
		want  string // in the first line of the error
	}{
		{"a crash loop ends the boot", 20, times{"n1": time.Hour}, "exited 4 times during startup"},
		{"a node hangs after exits", 2, times{"n1": time.Hour}, "exited 2 times during startup"},
		{"a node exits until another is up", 7, times{"n1": 90 * time.Second, "n2": time.Minute}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			test, closeHistory := newTest(t, t.TempDir(), fake.Behaviour{}, 1)
			s := &restartingStore{Store: test.Runtime.(*fake.Store), t: t, lastLine: "no lock file"}
			test.Runtime, test.Spec.System, test.Nemesis, test.TimeLimit = s, s, nil, time.Second
			test.BootLimit = 2 * time.Minute
			open := test.Clients
			test.Clients = func(ctx context.Context, cl cluster.Cluster, now func() time.Duration,
			) (harness.Clients, error) {
				for i := range c.exits {
					kill := time.AfterFunc(time.Duration(i+1)*11*time.Second, func() {
						if err := cl.Host("n1").Signal(ctx, cluster.Kill); err != nil {
							t.Error(err)
						}
					})
					t.Cleanup(func() { kill.Stop() })
				}
				clients, err := open(ctx, cl, now)
				return slowClients{clients, now, c.upAt}, err
			}
			made := os.Mkdir(test.Spec.LogDir, 0o755)
			out, err := harness.Run(t.Context(), test)
			if err := errors.Join(made, <-out.TornDown, closeHistory()); err != nil {
				t.Fatal(err)
			}
			if (err == nil) != (c.want == "") {
				t.Fatalf("%s: got %v, want %q", c.name, err, c.want)
			}
			if err != nil {
				first, log, _ := strings.Cut(err.Error(), "\n")
				if !strings.Contains(first, c.want) || !strings.Contains(log, s.lastLine) {
					t.Errorf("%s: got %v, want %q and the log", c.name, err, c.want)
				}
			}
		})
	}
}
