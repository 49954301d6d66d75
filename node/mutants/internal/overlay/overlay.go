// Package overlay applies patches to copies of source files, for "go build -overlay".
package overlay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/bluekeyes/go-gitdiff/gitdiff"
)

// Write applies patches in order to copies of the files in root. It writes the copies into the
// directory tree, and the overlay file beside it, whose path it returns.
func Write(root, tree string, patches ...string) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	if tree, err = filepath.Abs(tree); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for _, patch := range patches {
		files, _, err := gitdiff.Parse(strings.NewReader(patch))
		if err != nil {
			return "", err
		}
		for _, f := range files {
			from, to := filepath.Join(root, f.NewName), filepath.Join(tree, f.NewName)
			if !f.IsNew && replace[from] == "" {
				if err := copyFile(to, from); err != nil {
					return "", err
				}
			}
			replace[from] = to
		}
		if err := apply(tree, patch); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	return tree + ".json", os.WriteFile(tree+".json", text, 0o644)
}

// apply changes the copies in tree. It uses git, which finds code that has moved.
func apply(tree, patch string) error {
	cmd := exec.Command("git", "apply", "--whitespace=nowarn")
	cmd.Dir, cmd.Stdin = tree, strings.NewReader(patch)
	cmd.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(tree))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("git apply: %w: %s", err, bytes.TrimSpace(out))
	}
	return nil
}

func copyFile(to, from string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o644)
}
