package testenv

import (
	"context"
	"io"
	"log/slog"
	"os"
	"testing"
)

// DockerIsRequired reports whether a missing Docker engine or tool fails a test instead of skipping
// it. CI sets RAFTCHECK_REQUIRE_DOCKER=1 where an engine responds.
func DockerIsRequired() bool { return os.Getenv("RAFTCHECK_REQUIRE_DOCKER") == "1" }

// NeedDocker returns a connection to the Docker engine, which is closed when the test ends. Without
// an engine it skips the test, or fails it if [DockerIsRequired]. Pass docker.Connect as connect:
// this package lies below the harness, and cannot import it.
func NeedDocker[Engine io.Closer](
	t testing.TB, connect func(context.Context, *slog.Logger) (Engine, error),
) Engine {
	t.Helper()
	engine, err := connect(t.Context(), slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		if DockerIsRequired() {
			t.Fatalf("RAFTCHECK_REQUIRE_DOCKER=1, but %v", err)
		}
		t.Skipf("needs a Docker engine: %v", err)
	}
	t.Cleanup(func() { _ = engine.Close() })
	return engine
}
