package docker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/internal/files/scratch"
)

// ModulePath is the path of raftcheck's own module.
const ModulePath = "github.com/raftcheck/raftcheck"

// FindCheckout returns the root of the checkout of raftcheck that contains dir.
func FindCheckout(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	for candidate := dir; ; candidate = filepath.Dir(candidate) {
		mod, err := os.ReadFile(filepath.Join(candidate, "go.mod"))
		if err == nil && moduleOf(mod) == ModulePath {
			return candidate, nil
		}
		if candidate == filepath.Dir(candidate) {
			return "", &Error{Problem: dir + " is not within a checkout of " + ModulePath,
				Advice: "run raftcheck in its checkout, or name an image with --image"}
		}
	}
}

// moduleOf returns the module path in a go.mod file.
func moduleOf(mod []byte) string {
	for line := range strings.Lines(string(mod)) {
		if f := strings.Fields(line); len(f) >= 2 && f[0] == "module" {
			return strings.Trim(f[1], `"`)
		}
	}
	return ""
}

// GoBuild describes what to compile for the engine.
type GoBuild struct {
	// Checkout is the root of the module, Package a main package in it, for example "./cmd/raftnode".
	Checkout, Package string
	// Overlay is a file for `go build -overlay` that replaces files of the checkout; empty for none.
	Overlay string
}

// processStart is when this process started. Programs compiled since then are not compiled again.
var processStart = time.Now()

// Build compiles a binary for the engine's CPU architecture and calls use with its path, which is
// valid only until use returns. Without an overlay the binary is stored in the user's cache
// directory, and each process compiles it only once: the go command takes a while to find that
// nothing has changed, and all runs of a search must use the same program even if the sources
// change meanwhile.
func (e *Engine) Build(ctx context.Context, b GoBuild, use func(binary string) error) error {
	return b.Run(ctx, e.Arch, use)
}

// Run is [Engine.Build] for a Linux machine with the CPU architecture arch, as in GOARCH.
func (b GoBuild) Run(ctx context.Context, arch string, use func(binary string) error) error {
	goTool, err := exec.LookPath("go")
	if err != nil {
		return &Error{Problem: "compile " + b.Package, Err: err,
			Advice: "install Go, or name an image with --image"}
	}
	dir, release, err := b.dir(arch)
	if err != nil {
		return fmt.Errorf("compile %s: %w", b.Package, err)
	}
	defer release()
	binary := filepath.Join(dir, path.Base(b.Package))
	info, err := os.Stat(binary)
	if err == nil && info.Mode().IsRegular() && info.ModTime().After(processStart) {
		return use(binary)
	}
	// Do not add settings that change how packages are compiled, such as -trimpath or CGO_ENABLED.
	// They would recompile all packages that `go run` and `go test` have already compiled.
	args := []string{"build", "-ldflags=-s -w", "-o", binary}
	if b.Overlay != "" {
		overlay, err := filepath.Abs(b.Overlay)
		if err != nil {
			return err
		}
		args = append(args, "-overlay", overlay)
	}
	cmd := exec.CommandContext(ctx, goTool, append(args, b.Package)...)
	cmd.Dir = b.Checkout
	cmd.Env = append(os.Environ(), "GOOS=linux", "GOARCH="+arch)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return &Error{Problem: fmt.Sprintf("compile %s in %s: %v\n%s", b.Package, b.Checkout, err,
			bytes.TrimSpace(out)),
			Advice: "see whether `go build " + b.Package + "` works in the checkout"}
	}
	// go does not touch a binary that is up to date. Touch it, so that the next call skips the build.
	now := time.Now()
	if err := os.Chtimes(binary, now, now); err != nil {
		return fmt.Errorf("compile %s: %w", b.Package, err)
	}
	return use(binary)
}

// dir creates the directory for the binary of b, and locks it until release is called.
func (b GoBuild) dir(arch string) (dir string, release func(), err error) {
	if b.Overlay != "" { // such a binary is not needed again, so it is not cached
		return scratch.Dir("build")
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	id := sha256.Sum256([]byte(strings.Join([]string{b.Checkout, b.Package, arch}, "\n")))
	dir = filepath.Join(cache, "raftcheck", "build", hex.EncodeToString(id[:6]))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", nil, err
	}
	lock := flock.New(filepath.Join(dir, "lock"))
	return dir, func() { _ = lock.Close() }, lock.Lock()
}

// BuildGoImage compiles a main package of the checkout and builds an image for it. It sets
// spec.Binary, and derives empty names from the package.
func (e *Engine) BuildGoImage(ctx context.Context, b GoBuild, spec ImageSpec) (string, error) {
	base := path.Base(b.Package)
	if spec.Name == "" {
		spec.Name = "raftcheck-" + base
	}
	if spec.Program == "" {
		spec.Program = base
	}
	if spec.Label == "" {
		spec.Label = base
	}
	var ref string
	err := e.Build(ctx, b, func(binary string) (err error) {
		spec.Binary = binary
		ref, err = e.BuildImage(ctx, spec)
		return err
	})
	return ref, err
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
