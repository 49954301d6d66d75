package compose

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// unsetVariables has the variables that Compose files use without a default, and that are not set.
// Compose replaces them with empty strings.
type unsetVariables []string

// record is an option of the loader that adds to u.
func (u *unsetVariables) record(options *loader.Options) {
	if options.Interpolate == nil { // the library also calls its options only to inspect them
		return
	}
	options.Interpolate.Substitute = func(text string, lookup template.Mapping) (string, error) {
		for name, v := range template.ExtractVariables(map[string]any{"": text}, nil) {
			hasDefault := strings.Contains(text, "{"+name+":") || strings.Contains(text, "{"+name+"-")
			handlesUnset := hasDefault || v.PresenceValue != "" || v.Required
			if _, isSet := lookup(name); !isSet && !handlesUnset {
				*u = collect.AppendUnique(*u, name)
			}
		}
		return template.Substitute(text, lookup)
	}
}

// String returns advice on the variables, or "" if there are none.
func (u unsetVariables) String() string {
	if len(u) == 0 {
		return ""
	}
	return fmt.Sprintf("the Compose file uses variables that are not set, and so are empty: %s; "+
		"export them, or set them in .env", phrase.List(slices.Sorted(slices.Values(u))))
}

// UnsetVariables returns advice on the variables that files need and that are not set, or "".
func UnsetVariables(ctx context.Context, files []string) string {
	var unset unsetVariables
	_, _ = loadProject(ctx, files, nil, &unset) // [Survey] reports errors
	return unset.String()
}

// load is [loadProject] with an error that names the unset variables, which may be its cause.
func load(ctx context.Context, files []string, env map[string]string) (*types.Project, error) {
	var unset unsetVariables
	p, err := loadProject(ctx, files, env, &unset)
	if err != nil && len(unset) > 0 {
		err = fmt.Errorf("%w\n%v", err, unset)
	}
	return p, err
}
