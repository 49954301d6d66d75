package docker

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

func TestBuildDockerfile(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	dir := t.TempDir()
	write := func(name, text string) {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	write("Dockerfile", "FROM scratch\nCOPY wanted secret* /in/\n")
	write("wanted", "1")
	write("secret", "2")
	write(".dockerignore", "secret\nDockerfile\n")
	path := filepath.Join(dir, "Dockerfile")
	first, err := e.BuildDockerfile(t.Context(), path)
	must(t, err)
	info, err := e.cli.ImageInspect(t.Context(), first)
	must(t, err)
	if info.Config.Labels[LabelOurs] != "true" || info.Size != 1 {
		t.Errorf("labels %v, %d bytes, want ours and 1 byte", info.Config.Labels, info.Size)
	}
	if again, err := e.BuildDockerfile(t.Context(), path); err != nil || again != first {
		t.Errorf("again: got %s, %v, want %s", again, err, first)
	}
	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(dir, link))
	_, err = e.BuildContext(t.Context(), deploy.Build{Context: link, Dockerfile: "Dockerfile"})
	must(t, err)
	write("wanted", "11")
	if other, err := e.BuildDockerfile(t.Context(), path); err != nil || other == first {
		t.Errorf("changed: got %s, %v, want another than %s", other, err, first)
	}
	write("Dockerfile", "FROM scratch\nCOPY nothing /in/\n")
	_, err = e.BuildDockerfile(t.Context(), path)
	wantHint(t, err, "nothing", "docker build")
	_, err = e.BuildDockerfile(t.Context(), filepath.Join(dir, "Missing"))
	wantHint(t, err, "read the Dockerfile", "correct its path")
}

// TestBuildKitBuilds uses features that the classic builder lacks, and checks the output of a step.
func TestBuildKitBuilds(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	e := testEngine(t)
	if !e.hasBuildKit() {
		t.Skip("this engine has no BuildKit")
	}
	dir := t.TempDir()
	write := func(name, text string) {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	base := testImage(t, e)
	write("node.Dockerfile", "FROM scratch AS unused\nCOPY missing /\nFROM "+base+"\n"+
		"ARG TARGETARCH\nENV FOR=$TARGETARCH\nCOPY --chmod=0700 wanted secret* /in/\n")
	write("wanted", "1")
	write("secret", "2")
	write("node.Dockerfile.dockerignore", "secret\n")
	write(".dockerignore", "wanted\n")
	path := filepath.Join(dir, "node.Dockerfile")
	ref, err := e.BuildDockerfile(t.Context(), path)
	must(t, err)
	info, err := e.cli.ImageInspect(t.Context(), ref)
	must(t, err)
	if !slices.Contains(info.Config.Env, "FOR="+e.Arch) {
		t.Errorf("TARGETARCH: got %q, want %s", info.Config.Env, e.Arch)
	}
	write("passwd", "root:x:0:0::/:/\n") // BuildKit looks up the user of a step
	write("group", "root:x:0:\n")
	write("node.Dockerfile",
		"FROM "+base+"\nCOPY passwd group /etc/\nRUN [\"/testnode\", \"nonsense\"]\n")
	_, err = e.BuildDockerfile(t.Context(), path)
	wantHint(t, err, `role "nonsense": want node`, "docker build")
}

func TestInvalidNodeExecutableIsRefused(t *testing.T) {
	e := &Engine{Arch: "amd64"}
	_, err := e.BuildNodeImage(t.Context(), filepath.Join(t.TempDir(), "nothing"))
	wantHint(t, err, "read the node's executable", "examples/build.sh")
}

func TestImageName(t *testing.T) {
	for file, want := range map[string]string{
		"etcd-3.6.16": "etcd-3-6-16", "My Store": "my-store", "--": "node", "nats_2": "nats-2",
	} {
		if got := imageName(file); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}
