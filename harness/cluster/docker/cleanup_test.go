package docker

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/events"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

func TestAnInheritedLabelDoesNotMakeAContainerOurs(t *testing.T) {
	for name, want := range map[string]bool{"/" + runName("r") + "-n1": true,
		"/" + runName("r") + "-guardian": true, "/my-copy-of-n1": false,
		"/" + runName("r2") + "-n1": false} {
		c := container.Summary{Names: []string{name}, Labels: map[string]string{LabelRun: "r"}}
		if got := isOurs(c); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

// withSeededVolume is a litterer with a volume that starts with a file.
type withSeededVolume struct{ litterer }

func (withSeededVolume) Deployment() *deploy.Cluster {
	return &deploy.Cluster{Nodes: []deploy.Service{{Name: "store", Hostname: "store", Data: "/data",
		Volumes: []deploy.Volume{{Name: "seed", Path: "/seed",
			Files: []deploy.File{{Path: "/a"}}}}}}}
}

func TestCleanupWouldFindEveryContainerOfARun(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	rt, image := pooledRuntime(t, e)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	filter := withLabel(LabelRun, "")
	filter.Add("type", "container")
	filter.Add("event", "create")
	created, failed := e.cli.Events(ctx, events.ListOptions{Filters: filter})
	l := upLitterer(t, rt, cluster.Spec{Image: image,
		System: withSeededVolume{litterer{command: sut.Command{Args: []string{"litter"}}}}},
		sut.Command{})
	must(t, l.Down(ctx))
	for seen := map[string]bool{}; !seen["copy"] || !seen["node"]; {
		select {
		case err := <-failed:
			t.Fatalf("saw the roles %v, and then: %v", seen, err)
		case event := <-created:
			labels := event.Actor.Attributes
			seen[labels[LabelRole]] = true
			if !isOurs(container.Summary{Names: []string{"/" + labels["name"]}, Labels: labels}) {
				t.Errorf("cleanup would miss the container %v", labels)
			}
		}
	}
}

// Docker can miscount containers that leave a network at the same time.
func TestContainersLeaveTheirNetworkInTurnBeforeTheyAreRemoved(t *testing.T) {
	var mu sync.Mutex
	var calls []string
	record := func(call string) {
		mu.Lock()
		defer mu.Unlock()
		calls = append(calls, call)
	}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch base := path.Base(r.URL.Path); {
		case r.Method == http.MethodDelete:
			record("remove")
		case base == "disconnect":
			record("leaving")
			time.Sleep(10 * time.Millisecond)
			record("left")
		case base == runName("run"):
			fmt.Fprint(w, `{"Containers":{"a":{},"b":{}}}`)
		case base == "json":
			fmt.Fprintf(w, `[{"Id":"0123456789ab","Names":["/%s-n1"],"Labels":{%q:"run"}}]`,
				runName("run"), LabelRun)
		case base == "networks":
			fmt.Fprint(w, `[]`)
		default:
			fmt.Fprint(w, `{}`)
		}
	}))
	defer srv.Close()
	_, err := engineAt(t, "tcp://"+srv.Listener.Addr().String()).Reap(t.Context(), "run")
	srv.Close() // it waits for the handlers
	if want := "[leaving left leaving left remove]"; fmt.Sprint(calls) != want || err != nil {
		t.Errorf("got %v and the error %v, want %s", calls, err, want)
	}
}

func TestReapGoesOnAfterANetworkThatCannotBeRemoved(t *testing.T) {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "json":
			fmt.Fprint(w, `[]`)
		case "networks":
			fmt.Fprint(w, `[{"Name":"stuck","Id":"stuck"}]`)
		case "volumes":
			fmt.Fprint(w, `{"Volumes":[{"Name":"data"}]}`)
		case "stuck":
			http.Error(w, "has active endpoints", http.StatusForbidden)
		}
	}))
	defer srv.Close()
	removed, err := engineAt(t, "tcp://"+srv.Listener.Addr().String()).Reap(t.Context(), "run")
	if fmt.Sprint(removed) != "[volume data]" || err == nil {
		t.Errorf("removed %v with the error %v, want the volume and an error", removed, err)
	}
}
