// Package scaffold writes the first version of a system file, from a Compose file, a Dockerfile, an
// image or a binary.
package scaffold

import (
	"bytes"
	"context"
	"debug/elf"
	_ "embed" // for the template
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/systems/compose"
	"github.com/raftcheck/raftcheck/systems/compose/infer"
)

//go:embed system.yaml.tmpl
var layout string

// draft is the data of the template.
type draft struct {
	Name string
	// Key is the key of the file that takes Source: compose, dockerfile, image or binary.
	Key, Source string
	// Files are the Compose files.
	Files []string
	infer.Cluster
	// Node has the guesses for a Dockerfile.
	Node infer.Kind
	// API is empty unless the store's API has a description.
	API apidraft.Draft
}

// Write writes a system file for source, which is a path or the name of an image. Paths in the
// file are relative to the current directory. The file has the requests of api, if there are any.
// Unless writing to w fails, an error means that source is unusable.
func Write(ctx context.Context, w io.Writer, source string, api apidraft.Draft) error {
	d, err := examine(ctx, source)
	if err != nil {
		return err
	}
	d.API = api
	t, err := template.New("").Delims("<<", ">>").Funcs(template.FuncMap{
		"quote": yamldoc.Scalar, "list": yamldoc.List, "trim": strings.TrimSpace,
		"literal": strings.NewReplacer("{{", `{{"{{"}}`).Replace,
		"line": func(text string) string {
			return terminal.Sanitize(strings.Join(strings.Fields(text), " "))
		},
	}).Parse(layout)
	if err != nil {
		return err
	}
	return t.Execute(w, d)
}

// imageName matches valid image names, and fileName matches arguments that look like paths.
// fromLine matches the FROM instruction of a Dockerfile.
var (
	imageName = regexp.MustCompile(`^[a-z0-9][\w.:/@-]*$`)
	fileName  = regexp.MustCompile(`(?i)\.ya?ml$|(docker|container)file`)
	fromLine  = regexp.MustCompile(`(?im)^\s*FROM\s`)
)

// examine finds out whether source is an image, an executable, a Dockerfile or a Compose file, and
// returns the data for the template. In a directory, it looks for a Compose file or a Dockerfile.
func examine(ctx context.Context, source string) (d draft, err error) {
	d.Source = source
	info, err := os.Stat(source)
	switch {
	case err != nil && imageName.MatchString(source) && !fileName.MatchString(source):
		name, _, _ := strings.Cut(filepath.Base(source), ":")
		d.Name, d.Key = infer.Name(name), "image"
		return d, nil
	case err != nil:
		return d, err
	case info.IsDir():
		for _, name := range []string{"compose.yaml", "compose.yml", "docker-compose.yaml",
			"docker-compose.yml", "Dockerfile"} {
			if _, err := os.Stat(filepath.Join(source, name)); err == nil {
				return examine(ctx, filepath.Join(source, name))
			}
		}
		return d, fmt.Errorf("%s has neither a Compose file nor a Dockerfile", source)
	case !info.Mode().IsRegular():
		return d, fmt.Errorf("%s is not a regular file", source)
	case isProgram(source):
		d.Name, d.Key = infer.Name(filepath.Base(source)), "binary"
		return d, nil
	}
	text, err := yamldoc.ReadText(source)
	if err != nil {
		return d, err
	}
	abs, err := filepath.Abs(source)
	if err != nil {
		return d, err
	}
	d.Name, d.Key = infer.Name(filepath.Base(filepath.Dir(abs))), "dockerfile"
	isYAML := strings.Contains(filepath.Ext(source), "ml") // .yaml or .yml
	if fromLine.MatchString(text) && !isYAML {
		d.Node = infer.FromImage(compose.OutlineOfDockerfile(text, ""))
		return d, nil
	}
	d.Key, d.Files = "compose", compose.WithOverride(source)
	outlines, err := compose.Survey(ctx, compose.Request{Files: d.Files})
	if err == nil {
		d.Cluster, err = infer.From(outlines)
	}
	if err != nil {
		return d, fmt.Errorf("read %s as a Compose file: %w", source, err)
	}
	if advice := compose.UnsetVariables(ctx, d.Files); advice != "" {
		d.Problems = append(d.Problems, advice)
	}
	return d, nil
}

// isProgram reports whether a file is a Linux executable or a script.
func isProgram(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start := make([]byte, len(elf.ELFMAG))
	_, _ = io.ReadFull(f, start) // a shorter file is no program
	return string(start) == elf.ELFMAG || bytes.HasPrefix(start, []byte("#!"))
}
