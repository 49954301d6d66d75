package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/pkg/jsonmessage"
	"github.com/magiconair/properties"
)

// HaveImage makes sure that the engine has the image, and returns its name. It pulls a missing
// image with the user's login for the registry; images of Docker Hub come from the mirror that is
// configured for testcontainers, if any.
func (e *Engine) HaveImage(ctx context.Context, ref string) (string, error) {
	_, err := e.cli.ImageInspect(ctx, ref)
	if err == nil || !errdefs.IsNotFound(err) {
		return ref, err
	}
	if prefix := hubPrefix(); prefix != "" && isDockerHubName(ref) {
		ref = path.Join(prefix, ref)
		if _, err := e.cli.ImageInspect(ctx, ref); err == nil {
			return ref, nil
		}
	}
	e.log.Info("pulling the image", "image", ref)
	if err := e.pull(ctx, ref); err != nil {
		return "", &Error{Err: err,
			Problem: fmt.Sprintf("the engine has no image %s, and it cannot be pulled", ref),
			Advice: "build it, load it with `docker load`, correct its name, or log in at " +
				"its registry with `docker login`"}
	}
	return ref, nil
}

// pull pulls an image. A public image needs no login, so an error from reading the login is
// reported only if the pull fails.
func (e *Engine) pull(ctx context.Context, ref string) error {
	login, loginErr := loginFor(ref)
	progress, err := e.cli.ImagePull(ctx, ref, image.PullOptions{RegistryAuth: login})
	if err != nil {
		return errors.Join(err, loginErr)
	}
	defer progress.Close()
	err = jsonmessage.DisplayJSONMessagesStream(progress, io.Discard, 0, false, nil)
	if err != nil {
		return errors.Join(err, loginErr)
	}
	return nil
}

// isDockerHubName reports whether ref is a name without a registry, which means Docker Hub.
func isDockerHubName(ref string) bool {
	named, err := reference.ParseNormalizedNamed(ref)
	return err == nil && reference.Domain(named) == "docker.io" &&
		reference.FamiliarString(named) == ref
}

// testcontainersSetting returns a setting of testcontainers, from the environment or else from its
// file. It does not ask testcontainers, which caches its settings at the first call: that call must
// come after [Engine.prepareTestcontainers].
func testcontainersSetting(env, property string) string {
	if value := os.Getenv(env); value != "" {
		return value
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	file, err := properties.LoadFile(filepath.Join(home, ".testcontainers.properties"),
		properties.UTF8)
	if err != nil {
		return ""
	}
	return file.GetString(property, "")
}

// hubPrefix returns the mirror of Docker Hub that is configured for testcontainers.
func hubPrefix() string { return testcontainersSetting(envHubPrefix, "hub.image.name.prefix") }
