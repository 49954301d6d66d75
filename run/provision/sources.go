package provision

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/version"
)

// FindCheckout returns the root of the checkout that contains the current directory.
func FindCheckout() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	return docker.FindCheckout(dir)
}

// Sources returns the directory with the sources of raftcheck and its node: the checkout that
// contains the current directory, or else the module that this program was built from, which Go
// keeps or downloads.
func Sources(ctx context.Context) (string, error) {
	dir, checkoutErr := FindCheckout()
	if checkoutErr == nil {
		return dir, nil
	}
	unavailable := func(err error) error {
		return &docker.Error{Err: err,
			Problem: checkoutErr.Error() + ", and the sources of this raftcheck are not available",
			Advice:  "install Go, and run raftcheck in a checkout of its repository"}
	}
	ownModule, ok := version.Module()
	if ok && filepath.IsAbs(ownModule.Path) { // a program that replaces raftcheck by a checkout
		return docker.FindCheckout(ownModule.Path)
	}
	if !ok || !strings.HasPrefix(ownModule.Version, "v") || strings.Contains(ownModule.Version, "+") {
		return "", unavailable(errors.New("raftcheck was built from a checkout, so it has no " +
			"version to download"))
	}
	goTool, err := exec.LookPath("go")
	if err != nil {
		return "", unavailable(errors.New("the go command is not installed"))
	}
	module := ownModule.Path + "@" + ownModule.Version
	cmd := exec.CommandContext(ctx, goTool, "mod", "download", "-json", module)
	cmd.Dir = os.TempDir() // outside of any module, whose settings could interfere
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	var download struct{ Dir, Error string }
	if jsonErr := json.Unmarshal(out, &download); jsonErr != nil || download.Dir == "" {
		return "", unavailable(fmt.Errorf("go mod download %s: %w %s%s", module,
			errors.Join(err, jsonErr), download.Error, bytes.TrimSpace(stderr.Bytes())))
	}
	return download.Dir, nil
}
