package compose

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
)

// note records a difference between a run and the cluster that Compose would start.
func (r *reader) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.Notes, text) {
		r.Notes = append(r.Notes, text)
	}
}

// noteAll records a difference that concerns names, if there are any.
func (r *reader) noteAll(format string, names []string) {
	if len(names) > 0 {
		r.note(format, strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", "))
	}
}

// noteProject records the keys, services, networks and files that a run leaves out.
func (r *reader) noteProject() {
	p := r.project.WithoutUnnecessaryResources()
	r.noteAll("these keys have no effect in a run: %s", spell(keysIn(reflect.ValueOf(p), "/", noted)))
	var absent []string
	for name, s := range p.DisabledServices {
		if len(s.Profiles) == 0 && s.GetScale() > 0 {
			absent = append(absent, name)
		}
	}
	r.noteAll("these services are not started unless compose.services names them: %s", absent)
	if len(p.Networks) > 1 {
		r.noteAll("all services share one network, in place of the networks %s", p.NetworkNames())
	}
	if !slices.Contains(cli.DefaultFileNames, filepath.Base(p.ComposeFiles[0])) {
		return
	}
	for _, name := range cli.DefaultOverrideFileNames {
		if file := filepath.Join(p.WorkingDir, name); isFile(file) {
			if !slices.Contains(p.ComposeFiles, file) {
				r.note("`docker compose up` also reads %s; to test that cluster, add it to compose.file",
					name)
			}
			return
		}
	}
}

// short returns a path of the host as a Compose file would spell it.
func (r *reader) short(source string) string {
	if rel, err := filepath.Rel(r.project.WorkingDir, source); err == nil && filepath.IsLocal(rel) {
		return strings.TrimSuffix("./"+filepath.ToSlash(rel), "/.")
	}
	return source
}
