package main

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the patch
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/dev/internal/mutants"
	"github.com/raftcheck/raftcheck/dev/internal/overlay"
)

//go:embed probes.patch
var probesPatch string

var (
	probeCall = regexp.MustCompile(`probe\.If\("(\w+)"`)
	// markerName matches the identifiers and the file name of a marker: the code with which a
	// mutant logs that its bug was triggered. All markers use the same names.
	markerName = regexp.MustCompile(`\b(triggered|triggerOnce)\b`)
)

// probes returns the sorted names of the probes, which log when the node reaches a rare
// condition. A third of them, chosen by the hash of the name, are held out: they are not
// used to tune the search, so they show whether an improvement generalizes.
func probes() (tuning, heldOut []string) {
	all := captures(probeCall, probesPatch)
	slices.SortFunc(all, func(a, b string) int {
		x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
		return bytes.Compare(x[:], y[:])
	})
	return sortedSet(all[len(all)/3:]), sortedSet(all[:len(all)/3])
}

// captures returns the different texts that the first group of expr matches.
func captures(expr *regexp.Regexp, text string) []string {
	var all []string
	for _, match := range expr.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.Clone(match[1])) // text may be large
	}
	return sortedSet(all)
}

func sortedSet(s []string) []string { return slices.Compact(slices.Sorted(slices.Values(s))) }

// buildNode builds raftnode with a selection of mutants, or with the probes if that is empty.
func buildNode(checkout, selection, to string) (err error) {
	patches := []string{probesPatch}
	if selection != "" {
		if patches, err = mutantPatches(checkout, selection); err != nil {
			return err
		}
	}
	if to, err = filepath.Abs(to); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "raftcheck-bench-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file, err := overlay.Write(checkout, filepath.Join(dir, "node"), patches...)
	if err != nil {
		return fmt.Errorf("patch the node: %w", err)
	}
	cmd := exec.Command("go", "build", "-buildvcs=false", "-overlay", file, "-o", to, "./cmd/raftnode")
	cmd.Dir, cmd.Env = checkout, append(os.Environ(), "CGO_ENABLED=0")
	_, err = output(cmd)
	return err
}

// mutantPatches returns the patches of the selected mutants. It appends each mutant's ID to
// the names of its marker, so that the patches can be combined. The selection is a
// comma-separated list of ID prefixes; a leading "-" excludes the matching mutants.
func mutantPatches(checkout, selection string) (patches []string, _ error) {
	all, err := mutants.Load(filepath.Join(checkout, "dev", "mutants"))
	if err != nil {
		return nil, err
	}
	chosen := map[string]bool{}
	for item := range strings.SplitSeq(selection, ",") {
		prefix, without := strings.CutPrefix(item, "-")
		found := false
		for _, m := range all {
			if prefix != "" && strings.HasPrefix(m.ID, prefix) {
				chosen[m.ID], found = !without, true
			}
		}
		if !found {
			return nil, fmt.Errorf("unknown mutant %q", prefix)
		}
	}
	for _, m := range slices.DeleteFunc(all, func(m *mutants.Mutant) bool { return !chosen[m.ID] }) {
		text, err := os.ReadFile(m.Path)
		if err != nil {
			return nil, err
		}
		patches = append(patches, markerName.ReplaceAllString(string(text), "${1}"+m.ID))
	}
	if len(patches) == 0 {
		return nil, fmt.Errorf("%q selects no mutant", selection)
	}
	return patches, nil
}

// output runs cmd and returns its standard output. The error includes all that it printed.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%v: %w\n%s%s", cmd, err, &stdout, &stderr)
	}
	return stdout.String(), nil
}
