package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"io/fs"
	"testing"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	dockermount "github.com/docker/docker/api/types/mount"
	"github.com/moby/moby/api/types/mount"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
)

func TestTheLinksOfAnImageStay(t *testing.T) {
	e, ctx := testEngine(t), t.Context()
	var root bytes.Buffer
	w := tar.NewWriter(&root)
	for _, name := range []string{"tmp", "data"} {
		must(t, w.WriteHeader(&tar.Header{Name: "real-" + name, Typeflag: tar.TypeDir, Mode: 0o755}))
		must(t, w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink,
			Linkname: "real-" + name}))
	}
	must(t, w.Close())
	ref := "raftcheck-test-links:" + newRun(t)
	progress, err := e.cli.ImageImport(ctx, image.ImportSource{Source: &root, SourceName: "-"}, ref,
		image.ImportOptions{})
	must(t, err)
	defer func() { _, _ = e.cli.ImageRemove(context.Background(), ref, image.RemoveOptions{}) }()
	_, err = io.Copy(io.Discard, progress)
	must(t, err)
	must(t, progress.Close())
	ctr, err := e.cli.ContainerCreate(ctx, &dockercontainer.Config{Image: ref, Cmd: []string{"none"}},
		&dockercontainer.HostConfig{Mounts: []dockermount.Mount{{Type: "volume", Target: "/data"}}},
		nil, nil, "")
	must(t, err)
	defer func() {
		must(t, e.cli.ContainerRemove(context.Background(), ctr.ID,
			dockercontainer.RemoveOptions{RemoveVolumes: true}))
	}()

	s := services.Plain("n1")
	s.User = "70"
	must(t, e.populate(ctx, ctr.ID, s, []mount.Mount{{Target: "/data"}}))
	for _, path := range []string{"/tmp", "/data"} {
		stat, err := e.cli.ContainerStatPath(ctx, ctr.ID, path)
		if err != nil || stat.Mode.Type() != fs.ModeSymlink {
			t.Errorf("%s: got %v, %v; want a link", path, stat.Mode, err)
		}
	}
}
