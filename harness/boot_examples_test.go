package harness_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// scriptedStatus are clients that get the status of each node from a function.
type scriptedStatus struct {
	harness.Clients
	status func(sut.NodeID) (sut.Status, error)
}

func (c scriptedStatus) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if c.status == nil {
		return c.Clients.Status(ctx, id)
	}
	return c.status(id)
}

func TestFindingExamplesOfBootErrors(t *testing.T) {
	var examples []findingtest.Example
	for _, c := range []struct {
		behaviour fake.Behaviour
		status    func(sut.NodeID) (sut.Status, error)
	}{
		{behaviour: fake.Behaviour{DieAtBoot: true}},
		{behaviour: fake.Behaviour{NeverReady: true}},
		{status: func(id sut.NodeID) (sut.Status, error) {
			if id == "n2" {
				return sut.Status{}, errors.New("connection refused")
			}
			return sut.Status{ID: id, Leader: "n1"}, nil
		}},
		{status: func(id sut.NodeID) (sut.Status, error) { return sut.Status{ID: id, Leader: id}, nil }},
	} {
		synctest.Test(t, func(t *testing.T) {
			test, closeHistory := newTest(t, t.TempDir(), c.behaviour, 1)
			open := test.Clients
			test.Clients = func(ctx context.Context, cl cluster.Cluster, now func() time.Duration,
			) (harness.Clients, error) {
				clients, err := open(ctx, cl, now)
				return scriptedStatus{clients, c.status}, err
			}
			test.Begin = func([]sut.Node) (harness.Recorder, error) {
				return nil, errors.New("the run began a history")
			}
			made := os.Mkdir(test.Spec.LogDir, 0o755)
			out, err := harness.Run(t.Context(), test)
			if err := errors.Join(made, <-out.TornDown, closeHistory()); err != nil {
				t.Fatal(err)
			}
			boot, ok := errors.AsType[*harness.BootError](err)
			if !ok {
				t.Fatalf("got %v, want a BootError", err)
			}
			examples = append(examples, findingtest.Example{Text: boot.Error()})
		})
	}
	findingtest.Check(t, "Boot errors", examples)
}
