package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"

	"github.com/docker/docker/api/types/build"
)

// envBuildKit selects the builder, as for the docker command.
const envBuildKit = "DOCKER_BUILDKIT"

// hasBuildKit reports whether BuildKit builds Dockerfiles. All supported Docker engines have it;
// Podman always uses its own builder.
func (e *Engine) hasBuildKit() bool { return !e.podman && os.Getenv(envBuildKit) != "0" }

// withBuildKit changes opts to a build by BuildKit, and opens a session for it until done is
// called. Through the session BuildKit asks for the logins of the registries that it uses.
func (e *Engine) withBuildKit(ctx context.Context, opts *build.ImageBuildOptions,
) (done func(), err error) {
	id := rand.Text()
	conn, err := e.cli.DialHijack(ctx, "/session", "h2c", map[string][]string{
		"X-Docker-Expose-Session-Uuid":        {id},
		"X-Docker-Expose-Session-Grpc-Method": {methodCredentials, methodHealth},
	})
	if err != nil {
		return nil, fmt.Errorf("open a session with BuildKit: %w", err)
	}
	opts.Version, opts.SessionID = build.BuilderBuildKit, id
	return serveSession(conn), nil
}
