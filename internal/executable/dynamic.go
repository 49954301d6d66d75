// Package executable inspects programs: what kind of program a file is, on which some faults
// depend, and which libraries it needs to run in an image that contains nothing else.
package executable

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Needs lists the files that a program needs in order to start, with the paths at which it expects
// them.
type Needs struct {
	// Loader is the dynamic loader; empty if the program is static and needs no files.
	Loader string
	// Libraries lists the libraries, in the order in which the loader finds them.
	Libraries []string
}

// Dirs returns the directories of the libraries without duplicates, for LD_LIBRARY_PATH.
func (n Needs) Dirs() []string {
	var dirs []string
	for _, lib := range n.Libraries {
		if dir := filepath.Dir(lib); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// Of returns the loader and the libraries of the program at path. It runs the program's loader with
// --list, which does not execute the program.
func Of(path string) (Needs, error) {
	loader, err := loaderOf(path)
	if err != nil || loader == "" {
		return Needs{}, err
	}
	path, err = filepath.Abs(path)
	if err != nil {
		return Needs{}, err
	}
	out, err := exec.Command(loader, "--list", path).Output()
	if err != nil {
		if exitErr, ok := errors.AsType[*exec.ExitError](err); ok {
			err = errors.New(strings.TrimSpace(string(exitErr.Stderr)))
		}
		return Needs{}, fmt.Errorf("%s is not static, and its libraries cannot be determined: %w", path,
			err)
	}
	n := Needs{Loader: loader}
	if n.Libraries, err = parseLibraries(out, loader); err != nil {
		return Needs{}, fmt.Errorf("%s is not static, and %w", path, err)
	}
	n.Libraries = append(n.Libraries, resolverLibraries(n.Libraries)...)
	return n, nil
}

// loaderOf returns the dynamic loader of the program at path, or "" if the program is static.
func loaderOf(path string) (string, error) {
	f, err := elf.Open(path)
	if err != nil {
		return "", fmt.Errorf("%s is not a Linux executable: %w", path, err)
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		name := make([]byte, min(p.Filesz, 4096))
		if _, err := p.ReadAt(name, 0); err != nil {
			return "", fmt.Errorf("read the loader of %s: %w", path, err)
		}
		return string(bytes.TrimRight(name, "\x00")), nil
	}
	return "", nil
}

// parseLibraries parses the output of a loader:
//
//	linux-vdso.so.1 (0x00007ffd2a5f2000)
//	libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f1c2a000000)
//	/lib64/ld-linux-x86-64.so.2 (0x00007f1c2a3f2000)
func parseLibraries(list []byte, loader string) ([]string, error) {
	var libs, missing []string
	for line := range strings.Lines(string(list)) {
		name, path, found := strings.Cut(strings.TrimSpace(line), " => ")
		if !found {
			path = name
		}
		path, _, _ = strings.Cut(path, " (")
		switch {
		case path == "not found":
			missing = append(missing, name)
		case filepath.IsAbs(path) && path != loader:
			libs = append(libs, path)
		}
	}
	if len(missing) > 0 {
		return nil, fmt.Errorf("this machine lacks %s", strings.Join(missing, ", "))
	}
	return libs, nil
}

// resolverLibraries returns the libraries that the C library loads only when it resolves a host
// name.
func resolverLibraries(libs []string) []string {
	i := slices.IndexFunc(libs, func(lib string) bool { return filepath.Base(lib) == "libc.so.6" })
	if i < 0 {
		return nil
	}
	var resolvers []string
	for _, name := range []string{"libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2"} {
		path := filepath.Join(filepath.Dir(libs[i]), name)
		if _, err := os.Stat(path); err == nil && !slices.Contains(libs, path) {
			resolvers = append(resolvers, path)
		}
	}
	return resolvers
}
