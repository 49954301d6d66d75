package provision

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/deploy/filetree"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Inputs returns a digest of each thing that a run with these settings tests: r.Builds first, then
// other images, the system file, the client program and the setup. It pulls or builds the images of
// other Compose services. hide removes secrets before hashing, so that a digest cannot be used to
// confirm a guessed password.
func (r *Ready) Inputs(
	ctx context.Context, cfg config.Config, system sut.System, hide func([]byte) []byte,
) (all []runfacts.Input, err error) {
	add := func(kind runfacts.Kind, b history.Build, from *deploy.Build, inputErr error) {
		sources, readErr := sourcesOf(from)
		if inputErr = errors.Join(inputErr, readErr); inputErr != nil {
			err = errors.Join(err, fmt.Errorf("identify the %s: %w", kind, inputErr))
		}
		all = append(all,
			runfacts.Input{Kind: kind, Digest: b.Digest, Sources: cmp.Or(sources, b.Content)})
	}
	hashed := func(values ...any) history.Build { return history.Build{Digest: digestOf(values...)} }
	if len(r.Builds) > 0 {
		add(runfacts.Build, r.Builds[0], nodeBuild(cfg, system), nil)
	} else if cfg.Runtime == "fake" { // its builds differ in their planted bugs
		add(runfacts.Build, hashed(cfg.Fake), nil, nil)
	}
	if len(r.Builds) > 1 {
		add(runfacts.Upgrade, r.Builds[1], nil, nil)
	}
	for _, b := range r.kinds {
		add(runfacts.Kind("image of "+b.kind.Name), b.build, dockerBuild(b.kind.Source), nil)
	}
	if cfg.SystemSpec != "" {
		add(runfacts.SystemFile, hashed(cfg.SystemSpec, cfg.SystemFiles), nil, nil)
	}
	src := capability.Of(system).Program
	if src.Binary != "" || src.Image != "" && r.engine != nil {
		b, err := FindBuild(ctx, src, cfg.Runtime)
		if err == nil && src.Binary != "" && src.Image != "" && r.engine != nil {
			file := b.Digest
			b, err = r.engine.BuildOf(ctx, src.Image)
			b = hashed(file, cmp.Or(b.Content, b.Digest))
		}
		add(runfacts.Client, b, nil, err)
	}
	services := servicesOf(system)
	for _, s := range services {
		if node := services[0]; s.Image != node.Image || !reflect.DeepEqual(s.Build, node.Build) {
			b, err := r.serviceBuild(ctx, s)
			add(runfacts.Kind("image of "+s.Name), b, s.Build, err)
		}
	}
	setup, inputErr := setupOf(cfg.SystemOptions, scriptsOf(cfg), services)
	add(runfacts.Setup, hashed(hide(setup)), nil, inputErr)
	return all, err
}

// SetupDigest returns [history.Header.Setup]. Unlike [Ready.Inputs], it builds and pulls nothing.
// hide is as for that method.
func SetupDigest(cfg config.Config, system sut.System, hide func([]byte) []byte) (string, error) {
	if cfg.SystemSpec == "" {
		return "", nil
	}
	paths := scriptsOf(cfg)
	if binary := capability.Of(system).Program.Binary; binary != "" {
		paths = append(paths, binary)
	}
	setup, err := setupOf(nil, paths, servicesOf(system))
	if err != nil {
		return "", fmt.Errorf("identify the %s: %w", runfacts.Setup, err)
	}
	return digestOf(hide(setup)), nil
}

// servicesOf returns the services of a system's Compose file, the nodes first.
func servicesOf(system sut.System) []deploy.Service {
	if d := deploy.Of(system); d != nil {
		return slices.Concat(d.Nodes, d.Others)
	}
	return nil
}

// nodeBuild returns how the image of the nodes is built, or nil if no Dockerfile describes it.
func nodeBuild(cfg config.Config, system sut.System) *deploy.Build {
	named := sut.Source{Image: cfg.Image, Binary: cfg.Binary, Dockerfile: cfg.Dockerfile}
	src := SourceOf(named, system)
	if d := deploy.Of(system); d != nil && src == (sut.Source{}) {
		return d.Nodes[0].Build
	}
	return dockerBuild(src)
}

// dockerBuild returns how a source is built, or nil if it is not a Dockerfile.
func dockerBuild(src sut.Source) *deploy.Build {
	if src.Dockerfile == "" {
		return nil
	}
	return &deploy.Build{Context: filepath.Dir(src.Dockerfile),
		Dockerfile: filepath.Base(src.Dockerfile)}
}

// serviceBuild identifies the image of a service.
func (r *Ready) serviceBuild(ctx context.Context, s deploy.Service) (history.Build, error) {
	image, err := serviceImage(ctx, dockerBuilder{r.engine}, s)
	if err != nil {
		return history.Build{}, err
	}
	return r.engine.BuildOf(ctx, image)
}

// sourcesOf returns [runfacts.Input.Sources] for a build, which may be nil.
func sourcesOf(b *deploy.Build) (string, error) {
	if b == nil {
		return "", nil
	}
	file := b.Dockerfile
	if filepath.IsAbs(file) {
		file, _ = filepath.Rel(b.Context, file) // both are absolute
	}
	ignored, err := filetree.Ignored(b.Context, file)
	if err != nil {
		return "", err
	}
	files, err := filetree.Digest(b.Context, ignored, isGitOrResults)
	return digestOf(files, file, b.Target, b.Args), err
}

// isGitOrResults reports whether a path holds the state of git, or results of raftcheck.
func isGitOrResults(path string) bool {
	return filepath.Base(path) == ".git" || runsdir.IsResults(path)
}

// setupOf describes [runfacts.Setup], without credentials and without the paths of this machine.
func setupOf(options map[string]string, paths []string, services []deploy.Service) ([]byte, error) {
	parts := []any{fmt.Sprint(options)}
	for _, s := range services {
		for _, path := range s.Copies {
			if !slices.Contains(s.SecretCopies, path) {
				paths = append(paths, path)
			}
		}
		if !reflect.ValueOf(s.Process).IsZero() { // omitted if zero, so that saved digests match
			parts = append(parts, s.Process)
		}
		env := maps.Clone(s.Env)
		maps.DeleteFunc(env, secret.IsCredential)
		written := slices.DeleteFunc(slices.Clone(s.Files),
			func(f deploy.File) bool { return f.Copied || f.Secret })
		parts = append(parts, s.Name, s.Entrypoint, s.Command, env, s.User, s.WorkDir, s.Data, s.Tmpfs,
			s.ReadOnly, s.CapAdd, s.CapDrop, written)
	}
	for _, path := range paths {
		digest, err := filetree.Digest(path, nil, isGitOrResults)
		if err != nil {
			return nil, err
		}
		parts = append(parts, digest)
	}
	return json.Marshal(parts)
}

// scriptsOf returns the local files, such as scripts, that appear in the options or in the command
// lines of nodes and clients. It returns nil for containers, which cannot read such files.
func scriptsOf(cfg config.Config) (paths []string) {
	if !rights.On(cfg.Runtime).HostPrograms || cfg.SystemSpec == "" {
		return nil
	}
	file, _ := yamldoc.Parse(cfg.System, cfg.SystemSpec) // the system was opened from this text
	words := slices.Sorted(maps.Values(cfg.SystemOptions))
	values := file.At("program").At("command").List()
	for _, section := range slices.Concat([]yamldoc.Value{file}, file.At("kinds").List()) {
		node := section.At("node")
		values = slices.Concat(node.At("entrypoint").List(), node.At("args").List(), values)
	}
	for _, v := range values {
		word, _ := v.Text() // other values name no file
		words = append(words, word)
	}
	return slices.DeleteFunc(words, func(word string) bool {
		info, err := os.Stat(word)
		return err != nil || !info.Mode().IsRegular()
	})
}

// digestOf returns a digest of texts, and of lists and maps of texts.
func digestOf(values ...any) string {
	text, _ := json.Marshal(values) // it never fails for such values
	return fmt.Sprintf("sha256:%x", sha256.Sum256(text))
}
