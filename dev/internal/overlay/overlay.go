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

// Write applies patches in order to copies of the files in root. It writes the copies into
// outDir and the overlay file to outDir+".json", and returns the path of the overlay file.
func Write(root, outDir string, patches ...string) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	if outDir, err = filepath.Abs(outDir); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for _, patch := range patches {
		files, _, err := gitdiff.Parse(strings.NewReader(patch))
		if err != nil {
			return "", err
		}
		for _, f := range files {
			from, to := filepath.Join(root, f.NewName), filepath.Join(outDir, f.NewName)
			if !f.IsNew && replace[from] == "" {
				if err := copyFile(to, from); err != nil {
					return "", err
				}
			}
			replace[from] = to
		}
		if err := apply(outDir, patch); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	return outDir + ".json", os.WriteFile(outDir+".json", text, 0o644)
}

// apply patches the copies in outDir. It uses git, which tolerates changed line numbers.
func apply(outDir, patch string) error {
	cmd := exec.Command("git", "apply", "--whitespace=nowarn")
	cmd.Dir, cmd.Stdin = outDir, strings.NewReader(patch)
	cmd.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(outDir))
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
