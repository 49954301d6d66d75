package docker

import (
	"context"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/raftcheck/raftcheck/internal/executable"
)

// libraries holds the additional files of an image for programs that are not static.
type libraries struct {
	files            map[string][]byte // by their paths in the image
	lines            []string          // of the Dockerfile
	entrypointPrefix string            // runs the program through its loader; may be empty
}

// libraryDir is the directory for libraries in an image that has libraries of its own, which may
// have the same names.
const libraryDir = "/.raftcheck-libraries"

// librariesOf collects the shared libraries that the programs of spec need from this machine. They
// get the same paths in the image as here, unless the program replaces the entry point of a base
// image. In that case they go to libraryDir.
func librariesOf(spec ImageSpec) (libraries, error) {
	libs := libraries{files: map[string][]byte{}}
	useLibraryDir := spec.From != "" && !spec.KeepEntry
	var dirs []string
	for _, program := range []string{spec.Binary, spec.Guest} {
		if program == "" || spec.Verbatim {
			continue
		}
		needs, err := executable.Of(program)
		if err != nil {
			return libs, &Error{Problem: "make an image of " + program, Err: err,
				Advice: "install the missing libraries, or link the executable statically: for Go, set " +
					"CGO_ENABLED=0"}
		}
		if needs.Loader == "" {
			continue
		}
		for _, file := range append(needs.Libraries, needs.Loader) {
			to := file
			if useLibraryDir {
				to = path.Join(libraryDir, path.Base(file))
			}
			if libs.files[to], err = os.ReadFile(file); err != nil {
				return libs, fmt.Errorf("read a library: %w", err)
			}
		}
		dirs = append(dirs, needs.Dirs()...)
		if !useLibraryDir && program == spec.Binary {
			libs.lines = append(libs.lines, fmt.Sprintf("LABEL %s=%s", LabelLibraries,
				strings.Join(append([]string{needs.Loader}, needs.Libraries...), ":")))
		}
		if useLibraryDir {
			libs.entrypointPrefix = fmt.Sprintf("%q, \"--library-path\", %q, ",
				path.Join(libraryDir, path.Base(needs.Loader)), libraryDir)
		}
	}
	if len(dirs) > 0 && !useLibraryDir {
		libs.lines = append(libs.lines, "ENV LD_LIBRARY_PATH="+strings.Join(dirs, ":"))
	}
	return libs, nil
}

// librariesIn returns the loader and then the libraries of the program in one of our images; nil if
// the program is static.
func (e *Engine) librariesIn(ctx context.Context, ref string) ([]string, error) {
	info, err := e.cli.ImageInspect(ctx, ref)
	if err != nil {
		return nil, fmt.Errorf("read the libraries of image %s: %w", ref, err)
	}
	if info.Config == nil || info.Config.Labels[LabelLibraries] == "" {
		return nil, nil
	}
	return strings.Split(info.Config.Labels[LabelLibraries], ":"), nil
}
