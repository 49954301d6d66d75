package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/docker/docker/api/types/build"
	"github.com/docker/docker/pkg/jsonmessage"
	goarchive "github.com/moby/go-archive"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/deploy/filetree"
)

// BuildDockerfile builds an image from a Dockerfile. The context is its directory without the files
// that Dockerfile.dockerignore, or else .dockerignore, excludes. It returns a reference to exactly
// this image; thanks to the engine's cache it stays the same until something changes.
func (e *Engine) BuildDockerfile(ctx context.Context, path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	dir, file := filepath.Split(path)
	return e.BuildContext(ctx, deploy.Build{Context: dir, Dockerfile: file})
}

// BuildContext is like [Engine.BuildDockerfile] for the build of a service in a Compose file.
func (e *Engine) BuildContext(ctx context.Context, b deploy.Build) (string, error) {
	dir, file := b.Context, b.Dockerfile
	if filepath.IsAbs(file) {
		file, _ = filepath.Rel(dir, file) // both are absolute
	}
	path := filepath.Join(dir, file)
	if file = filepath.ToSlash(filepath.Clean(file)); !filepath.IsLocal(file) {
		return "", &Error{Problem: fmt.Sprintf("the Dockerfile %s is outside the build context %s",
			path, dir),
			Advice: "build the image yourself, and name it with --image"}
	}
	if _, err := os.Stat(path); err != nil {
		return "", &Error{Problem: "read the Dockerfile", Err: err, Advice: "correct its path"}
	}
	ignored, err := filetree.Excluded(dir, file)
	if err != nil {
		return "", fmt.Errorf("build from %s: %w", path, err)
	}
	resolved, err := filepath.EvalSymlinks(dir) // an archive of a link has only the link
	if err != nil {
		return "", fmt.Errorf("build from %s: %w", path, err)
	}
	files, err := goarchive.TarWithOptions(resolved, &goarchive.TarOptions{ExcludePatterns: ignored})
	if err != nil {
		return "", fmt.Errorf("build from %s: %w", path, err)
	}
	defer files.Close()
	label := imageName(filepath.Base(filepath.Clean(dir)))
	opts := build.ImageBuildOptions{
		Target: b.Target, BuildArgs: b.Args,
		Dockerfile: file, Version: build.BuilderV1, Remove: true, ForceRemove: true,
		Labels: map[string]string{LabelOurs: "true", LabelImage: label, LabelBuild: ""},
	}
	id, output, err := e.buildContext(ctx, files, opts)
	if err != nil {
		return "", &Error{Problem: fmt.Sprintf("build from %s:\n%s", path, lastBuildLines(output)),
			Err: err, Advice: "see whether `docker build " + dir + "` works"}
	}
	ref := "raftcheck-" + label + ":" + strings.TrimPrefix(id, "sha256:")[:12]
	if err := e.cli.ImageTag(ctx, id, ref); err != nil {
		return "", fmt.Errorf("name image %s: %w", ref, err)
	}
	e.removeOldImages(ctx, label, ref)
	return ref, nil
}

// buildContext builds an image, and returns its ID and the output of the builder.
func (e *Engine) buildContext(ctx context.Context, files io.Reader, opts build.ImageBuildOptions,
) (id, output string, err error) {
	var loginErr error
	if e.hasBuildKit() {
		done, err := e.withBuildKit(ctx, &opts)
		if err != nil {
			return "", "", err
		}
		defer done()
	} else if opts.AuthConfigs, loginErr = logins(); loginErr != nil {
		e.log.Warn("build without credentials", "err", loginErr)
	}
	resp, err := e.cli.ImageBuild(ctx, files, opts)
	if err != nil {
		return "", "", err
	}
	defer resp.Body.Close()
	var text bytes.Buffer
	err = jsonmessage.DisplayJSONMessagesStream(resp.Body, &text, 0, false,
		func(m jsonmessage.JSONMessage) {
			text.WriteString(buildMessage(m))
			id = builtID(m, id)
		})
	if err == nil && id == "" {
		err = errors.New("the engine did not report the ID of the image")
	}
	return id, text.String(), err
}

// builtID returns the image ID in a message of a build, or fallback if there is none.
func builtID(m jsonmessage.JSONMessage, fallback string) string {
	if m.Aux == nil {
		return fallback
	}
	if _, id, found := bytes.Cut(*m.Aux, []byte(`"ID":"`)); found {
		if hash, _, hasClosingQuote := bytes.Cut(id, []byte(`"`)); hasClosingQuote {
			return string(hash)
		}
	}
	return fallback
}

// lastBuildLines returns the last lines of the output of a build.
func lastBuildLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return "  " + strings.Join(lines[max(0, len(lines)-10):], "\n  ")
}

// notInNames matches the characters that the name of an image must not contain.
var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// imageName returns the name of an image for the name of a file.
func imageName(file string) string {
	name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(file), "-"), "-")
	if name == "" {
		return "node"
	}
	return name
}

// BuildNodeImage builds an image for a node's executable, which becomes the entry point.
func (e *Engine) BuildNodeImage(ctx context.Context, binary string) (string, error) {
	if _, err := os.Stat(binary); err != nil {
		return "", &Error{Problem: "read the node's executable", Err: err,
			Advice: "correct its path; examples/build.sh builds some real systems"}
	}
	name := imageName(filepath.Base(binary))
	return e.BuildImage(ctx, ImageSpec{
		Name: "raftcheck-" + name, Binary: binary, Program: "node", Label: name,
	})
}
