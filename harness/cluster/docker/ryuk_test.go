package docker

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// TestRyuk checks that testcontainers runs without Ryuk unless the user wants it.
func TestRyuk(t *testing.T) {
	for user, want := range map[string]string{"": "true", "false": "false"} {
		t.Setenv(envRyukDisabled, user)
		must(t, engineAt(t, "tcp://127.0.0.1:1").prepareTestcontainers())
		if got := os.Getenv(envRyukDisabled); got != want {
			t.Errorf("the user has set %q: got %q, want %q", user, got, want)
		}
	}
}

// TestKeptClusterSurvivesRyuk kills a harness that must keep its cluster while Ryuk, pulled from a
// mirror, is running, and waits until Ryuk has finished. An additional container with the labels of
// the session shows when that is.
func TestKeptClusterSurvivesRyuk(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	checkout, err := FindCheckout(".")
	must(t, err)
	const mirror = "mirror.test/hub"
	t.Setenv(envHubPrefix, mirror)
	t.Setenv(envRyukDisabled, "false")
	t.Setenv("RYUK_RECONNECTION_TIMEOUT", "1s")
	ryuk, err := e.BuildGoImage(t.Context(), GoBuild{Checkout: checkout,
		Package: "./harness/cluster/docker/testdata/ryuk"}, ImageSpec{})
	must(t, err)
	mirrored := mirror + "/" + testcontainers.ReaperDefaultImage //nolint:staticcheck // its only name
	must(t, e.cli.ImageTag(t.Context(), ryuk, mirrored))
	run := newRun(t)
	t.Cleanup(func() {
		_, _ = e.Reap(context.Background(), run)
		_, _ = e.cli.ImageRemove(context.Background(), mirrored, image.RemoveOptions{})
	})
	tools := testImage(t, e)
	harness, _ := startVictim(t, tools, tools, run, "keep")
	before, err := e.left(t.Context(), run)
	must(t, err)
	reapers, err := e.cli.ContainerList(t.Context(), container.ListOptions{Filters: filters.NewArgs(
		filters.Arg("label", "org.testcontainers.ryuk=true"), filters.Arg("ancestor", ryuk))})
	must(t, err)
	if len(reapers) != 1 {
		t.Fatalf("got %d containers of Ryuk, want 1", len(reapers))
	}
	session := maps.Clone(reapers[0].Labels)
	maps.DeleteFunc(session, func(label, _ string) bool {
		return strings.HasSuffix(label, "ryuk") ||
			strings.HasSuffix(label, "reaper")
	})
	session["org.testcontainers.reap"] = "true"
	other, err := e.cli.ContainerCreate(t.Context(), &container.Config{Image: ryuk, Labels: session},
		nil, nil, nil, "")
	must(t, err)

	must(t, harness.Process.Kill())
	gone, failed := e.cli.ContainerWait(t.Context(), reapers[0].ID, container.WaitConditionRemoved)
	select {
	case <-gone:
	case err := <-failed:
		t.Fatal(err)
	}
	if _, err := e.cli.ContainerInspect(t.Context(), other.ID); !errdefs.IsNotFound(err) {
		t.Errorf("the container of the session: got %v, want it removed by Ryuk", err)
	}
	after, err := e.left(t.Context(), run)
	slices.Sort(before) // the engine returns them in any order
	slices.Sort(after)
	if err != nil || !slices.Equal(before, after) {
		t.Errorf("the kept cluster: got %v, %v, want %v", after, err, before)
	}
}
