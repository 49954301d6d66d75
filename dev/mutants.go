package main

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/dev/internal/mutants"
	"github.com/raftcheck/raftcheck/internal/files/scratch"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

// findMutants returns the mutants with these names or IDs, or all mutants if there are no names. It
// also returns the checkout that has their patches.
func findMutants(names ...string) (checkout string, chosen []*mutants.Mutant, err error) {
	var all []*mutants.Mutant
	if checkout, err = provision.FindCheckout(); err == nil {
		all, err = mutants.Load(filepath.Join(checkout, "dev", "mutants"))
	}
	if err != nil || len(names) == 0 {
		return checkout, all, err
	}
	for _, name := range names {
		i := slices.IndexFunc(all, func(m *mutants.Mutant) bool {
			return nameOf(m) == name || strings.EqualFold(m.ID, name)
		})
		if i < 0 {
			return "", nil, exit.Usagef("go run ./dev mutants list", "unknown mutant %q", name)
		}
		chosen = append(chosen, all[i])
	}
	return checkout, chosen, nil
}

// nameOf returns the name of a mutant: the name of its patch file, without the extension.
func nameOf(m *mutants.Mutant) string {
	return strings.TrimSuffix(filepath.Base(m.Path), ".patch")
}

// buildMutant builds the node with the named bug for a runtime, or for the default runtime if that
// is empty. It returns the name of the image or the path of the executable.
func buildMutant(ctx context.Context, name, runtime string) (string, error) {
	if runtime != "" && runtime != "docker" && runtime != "local" {
		return "", exit.Usagef("--runtime docker, or local", "a node cannot be built for runtime %q",
			runtime)
	}
	checkout, named, err := findMutants(name)
	if err != nil {
		return "", err
	}
	dir, remove, err := scratch.Dir("mutant")
	if err != nil {
		return "", err
	}
	defer remove()
	overlay, err := named[0].Overlay(checkout, dir)
	if err != nil {
		return "", err
	}
	if runtime == "" {
		runtime, _ = provision.ChooseRuntime(ctx, nil, slog.New(slog.DiscardHandler))
	}
	return provision.Compile(ctx, runtime, raftkv.Default().MainPackage(), overlay)
}
