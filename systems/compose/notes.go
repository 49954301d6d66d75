package compose

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
)

// addNote records a difference between a run and the cluster that Compose would start.
func (r *reader) addNote(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.Notes, text) {
		r.Notes = append(r.Notes, text)
	}
}

// addListNote adds a note whose format has one %s for the sorted names. It does nothing if there
// are no names.
func (r *reader) addListNote(format string, names []string) {
	if len(names) > 0 {
		r.addNote(format, strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", "))
	}
}

// addProjectNotes records the keys, services, networks and files that a run leaves out.
func (r *reader) addProjectNotes() {
	p := r.project.WithoutUnnecessaryResources()
	r.addListNote("these keys have no effect in a run: %s",
		displayKeys(keysIn(reflect.ValueOf(p), "/", noted)))
	var absent []string
	for name, s := range p.DisabledServices {
		if len(s.Profiles) == 0 && s.GetScale() > 0 {
			absent = append(absent, name)
		}
	}
	r.addListNote("these services are not started unless compose.services names them: %s", absent)
	if len(p.Networks) > 1 {
		r.addListNote("all services share one network, in place of the networks %s", p.NetworkNames())
	}
	if !slices.Contains(cli.DefaultFileNames, filepath.Base(p.ComposeFiles[0])) {
		return
	}
	for _, name := range cli.DefaultOverrideFileNames {
		if file := filepath.Join(p.WorkingDir, name); isFile(file) {
			if !slices.Contains(p.ComposeFiles, file) {
				r.addNote("`docker compose up` also reads %s; to test that cluster, add it to compose.file",
					name)
			}
			return
		}
	}
}

// displayPath returns a path of the host as a Compose file would spell it.
func (r *reader) displayPath(source string) string {
	if rel, err := filepath.Rel(r.project.WorkingDir, source); err == nil && filepath.IsLocal(rel) {
		return strings.TrimSuffix("./"+filepath.ToSlash(rel), "/.")
	}
	return source
}
