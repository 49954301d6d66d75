package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/build"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/pkg/jsonmessage"

	"github.com/raftcheck/raftcheck/harness/history"
)

// ImageSpec describes an image with a single program, FROM scratch, so that it needs no registry.
// If the program is not static, the image also contains its loader and libraries.
type ImageSpec struct {
	// Name is the name of the image; its tag is derived from its content.
	Name string
	// Binary is the path of a Linux executable for the engine's CPU architecture.
	Binary string
	// Guest is the path of another program that will run in the image and whose libraries are needed,
	// too; it may be empty.
	Guest string
	// Program is the name of the binary in the image, where it is the entry point.
	Program string
	// Label is the value of [LabelImage].
	Label string
	// From is the base image; empty for none. KeepEntry keeps its entry point.
	From      string
	KeepEntry bool
	// Verbatim says that the base image has all that Binary needs. Binary may then be a script, and
	// no libraries are added.
	Verbatim bool
}

// BuildImage builds the image unless an image with the same content exists, and returns its
// reference, <name>:<first 12 digits of the hash of its content>.
func (e *Engine) BuildImage(ctx context.Context, spec ImageSpec) (string, error) {
	if err := e.CanRun(spec.Binary); err != nil && !spec.Verbatim {
		return "", err
	}
	file, err := os.Open(spec.Binary)
	if err != nil {
		return "", err
	}
	defer file.Close()
	libs, err := librariesOf(spec)
	if err != nil {
		return "", err
	}
	program, err := history.ReadBuild(file)
	if err != nil {
		return "", err
	}
	lines, err := dockerfileLines(spec, libs, program)
	if err != nil {
		return "", err
	}
	base, err := e.baseOf(ctx, spec.From)
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	// The binary need not be hashed again, since the lines contain its digest.
	_, _ = io.WriteString(sum, strings.Join(slices.Concat(base, lines), "\n"))
	for _, name := range sortedKeys(libs.files) {
		_, _ = sum.Write(libs.files[name])
	}
	ref := spec.Name + ":" + hex.EncodeToString(sum.Sum(nil))[:12]
	switch _, err := e.cli.ImageInspect(ctx, ref); {
	case err == nil:
		return ref, nil
	case !errdefs.IsNotFound(err):
		return "", fmt.Errorf("look for image %s: %w", ref, err)
	}
	begin := time.Now()
	binary, err := io.ReadAll(file)
	if err != nil {
		return "", err
	}
	libs.files["/"+spec.Program] = binary
	if err := e.makeImage(ctx, ref, base, libs.files, lines); err != nil {
		return "", fmt.Errorf("build image %s: %w", ref, err)
	}
	e.removeOldImages(ctx, spec.Label, ref)
	e.log.Info("built image", "image", ref, "size_bytes", len(binary), "took",
		time.Since(begin).Round(time.Millisecond))
	return ref, nil
}

// BuildOf identifies the build in an image that the engine has.
func (e *Engine) BuildOf(ctx context.Context, ref string) (b history.Build, err error) {
	info, err := e.cli.ImageInspect(ctx, ref)
	if err != nil {
		return b, fmt.Errorf("look for image %s: %w", ref, err)
	}
	// Images that users build from ours inherit the label, so trust the label only if the image also
	// has one of our tags.
	if info.Config != nil && len(ownTags(info.RepoTags)) > 0 && info.Config.Labels[LabelBuild] != "" {
		err := json.Unmarshal([]byte(info.Config.Labels[LabelBuild]), &b)
		b.Kept = ref
		return b, err
	}
	b = history.ImageBuild(ref, info.ID)
	b.Content = contentOf(&info)
	return b, nil
}

// contentOf returns [history.Build.Content]. It leaves out the metadata about when and how the
// image was built, including its labels. It returns "" if the engine reports no layers.
func contentOf(info *image.InspectResponse) string {
	if len(info.RootFS.Layers) == 0 {
		return ""
	}
	parts := []any{info.Os, info.Architecture, info.RootFS.Layers}
	if c := info.Config; c != nil {
		// Engines differ in whether they report an empty list or none. Unlike JSON, %q prints both in
		// the same way.
		parts = append(parts, fmt.Sprintf("%q", []any{c.Entrypoint, c.Cmd, c.Env, c.User, c.WorkingDir,
			c.StopSignal, slices.Sorted(maps.Keys(c.Volumes)), slices.Sorted(maps.Keys(c.ExposedPorts))}),
			c.Healthcheck)
	}
	text, _ := json.Marshal(parts) // it never fails for such values
	return fmt.Sprintf("sha256:%x", sha256.Sum256(text))
}

// baseOf returns the first lines of the Dockerfile of an image that has a base image. The lines
// contain the ID of the base image, so that another base image with the same name results in
// another image.
func (e *Engine) baseOf(ctx context.Context, name string) ([]string, error) {
	if name == "" {
		return nil, nil
	}
	from, err := e.HaveImage(ctx, name)
	if err != nil {
		return nil, err
	}
	info, err := e.cli.ImageInspect(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("look for image %s: %w", from, err)
	}
	return []string{"FROM " + from, fmt.Sprintf("LABEL %s.from=%s", LabelImage, info.ID)}, nil
}

// dockerfileLines returns the lines of a Dockerfile that say how the program is started and what it
// is.
func dockerfileLines(spec ImageSpec, libs libraries, program history.Build) ([]string, error) {
	build, err := json.Marshal(program)
	if err != nil {
		return nil, err
	}
	lines := append([]string{fmt.Sprintf("LABEL %s=true %s=%s %s=%q",
		LabelOurs, LabelImage, spec.Label, LabelBuild, build)}, libs.lines...)
	if !spec.KeepEntry {
		lines = append(lines, "USER 0",
			fmt.Sprintf("ENTRYPOINT [%s\"/%s\"]", libs.entrypointPrefix, spec.Program), "CMD []")
	}
	return lines, nil
}

// An image is removed if it is not among the keepImages newest of its kind, and is older than
// keepImagesFor. Images would pile up otherwise: during the development of a node each change
// results in a new image.
const (
	keepImages    = 10
	keepImagesFor = 7 * 24 * time.Hour
)

// removeOldImages removes old images whose [LabelImage] is label, except justBuilt. It only logs
// errors.
func (e *Engine) removeOldImages(ctx context.Context, label, justBuilt string) {
	images, err := e.cli.ImageList(ctx, image.ListOptions{Filters: withLabel(LabelImage, label)})
	if err != nil {
		e.log.Debug("could not list old images", "err", err)
		return
	}
	for _, tag := range oldImages(images, justBuilt, time.Now()) {
		if err := e.remove(ctx, Item{"image", tag, tag}); err != nil { // in use, perhaps
			e.log.Debug("could not remove an old image", "image", tag, "err", err)
		}
	}
}

// oldImages returns the tags of the images to remove.
func oldImages(images []image.Summary, justBuilt string, now time.Time) []string {
	slices.SortFunc(images, func(a, b image.Summary) int { return cmp.Compare(b.Created, a.Created) })
	var tags []string
	for _, i := range images[min(len(images), keepImages):] {
		if now.Sub(time.Unix(i.Created, 0)) > keepImagesFor && !slices.Contains(i.RepoTags, justBuilt) {
			tags = append(tags, ownTags(i.RepoTags)...)
		}
	}
	return tags
}

// ownTag matches the tags that [Engine.BuildImage] and [Engine.BuildDockerfile] create. Podman and
// newer engines add a registry as a prefix.
var ownTag = regexp.MustCompile(
	`^(docker\.io/library/|localhost/)?raftcheck-[a-z0-9-]+:[0-9a-f]{12}$`)

// ownTags returns the tags that raftcheck has created. Images that users build from ours inherit
// our labels, but must not be removed.
func ownTags(tags []string) []string {
	return slices.DeleteFunc(slices.Clone(tags), func(t string) bool { return !ownTag.MatchString(t) })
}

// makeImage creates an image with files, given by their paths in it. Without a base image the
// engine imports them, which takes a fraction of the time of a build.
func (e *Engine) makeImage(
	ctx context.Context, ref string, base []string, files map[string][]byte, lines []string,
) error {
	if base == nil {
		content, err := archive(files)
		if err != nil {
			return err
		}
		progress, err := e.cli.ImageImport(ctx, image.ImportSource{Source: content, SourceName: "-"}, ref,
			image.ImportOptions{Changes: lines})
		if err != nil {
			return err
		}
		return awaitImage(progress)
	}
	dockerfile := slices.Concat(base, []string{"COPY root /"}, lines)
	buildContext := map[string][]byte{"Dockerfile": []byte(strings.Join(dockerfile, "\n"))}
	for name, content := range files {
		buildContext["root"+name] = content
	}
	content, err := archive(buildContext)
	if err != nil {
		return err
	}
	// Use the classic builder, since BuildKit would need a session.
	resp, err := e.cli.ImageBuild(ctx, content, build.ImageBuildOptions{Tags: []string{ref},
		Version: build.BuilderV1, Remove: true, ForceRemove: true})
	if err != nil {
		return err
	}
	return awaitImage(resp.Body)
}

// awaitImage waits until the engine has made an image. A failure is reported only in the stream;
// the HTTP status is a success.
func awaitImage(progress io.ReadCloser) error {
	defer progress.Close()
	return jsonmessage.DisplayJSONMessagesStream(progress, io.Discard, 0, false, nil)
}

// archive returns a tar archive. The same files give exactly the same bytes.
func archive(files map[string][]byte) (io.Reader, error) {
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, name := range sortedKeys(files) {
		err := w.WriteHeader(&tar.Header{Name: strings.TrimPrefix(name, "/"), Mode: 0o755,
			Size: int64(len(files[name])), Typeflag: tar.TypeReg, ModTime: time.Unix(0, 0)})
		if err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	return &buf, w.Close()
}

// machines maps Go's names of CPU architectures to their names in ELF files.
var machines = map[string]elf.Machine{
	"386": elf.EM_386, "amd64": elf.EM_X86_64, "arm": elf.EM_ARM, "arm64": elf.EM_AARCH64,
	"ppc64le": elf.EM_PPC64, "riscv64": elf.EM_RISCV, "s390x": elf.EM_S390,
}

// CanRun returns an error if an executable cannot run on this engine even with its libraries.
func (e *Engine) CanRun(path string) error {
	f, err := elf.Open(path)
	if err != nil {
		return fmt.Errorf("%s is not a Linux executable: %w", path, err)
	}
	defer f.Close()
	if want, ok := machines[e.Arch]; ok && f.Machine != want {
		return fmt.Errorf("%s is built for %v, but the engine's architecture is %s",
			path, f.Machine, e.Arch)
	}
	return nil
}
