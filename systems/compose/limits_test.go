package compose

import (
	"errors"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

func TestEveryFileHasTheLimitsOfYAML(t *testing.T) {
	const service = "services: {a: {image: store}}\n"
	for name, files := range map[string]map[string]string{
		"the file itself": {"compose.yml": "LAST"},
		"an include":      {"compose.yml": "include: ['${DIR}/b.yml']", "sub/b.yml": "LAST"},
		"a nested include": {"compose.yml": "include: [sub/b.yml]", "sub/b.yml": "include: [c.yml]",
			"sub/c.yml": "LAST"},
		"an include in another project directory": {"b.yml": "include: [c.yml]", "sub/c.yml": "LAST",
			"compose.yml": "include: [{path: b.yml, project_directory: sub}]"},
		"a chain of extends": {"compose.yml": "services: {a: {extends: {file: sub/b.yml, service: a}}}",
			"sub/b.yml": "services: {a: {extends: {file: c.yml, service: a}}}", "sub/c.yml": "LAST"},
	} {
		for depth, wantErr := range map[int]error{50: nil, 500: yamldoc.ErrLimit} {
			last := service + "x-deep: " + strings.Repeat("[", depth) + strings.Repeat("]", depth)
			texts := map[string]string{}
			for file, text := range files {
				texts[file] = strings.Replace(text, "LAST", last, 1)
			}
			_, _, err := load(t.Context(), []string{project(t, texts)}, map[string]string{"DIR": "sub"})
			if !errors.Is(err, wantErr) {
				t.Errorf("%s, depth %d: got %v, want %v", name, depth, err, wantErr)
			}
		}
	}
}
