package compose

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// variables records the variables that Compose files use.
type variables struct {
	given      map[string]string // [Request.Env]
	fromCaller []deploy.Variable
	// unset has the variables that have no default and are not set.
	unset []string
}

// record is an option of the loader that adds the interpolated variables to u.
func (u *variables) record(options *loader.Options) {
	if options.Interpolate == nil { // the library also calls its options only to inspect them
		return
	}
	options.Interpolate.Substitute = func(text string, lookup template.Mapping) (string, error) {
		for name, v := range template.ExtractVariables(map[string]any{"": text}, nil) {
			hasDefault := strings.Contains(text, "{"+name+":") || strings.Contains(text, "{"+name+"-")
			handlesUnset := hasDefault || v.PresenceValue != "" || v.Required
			if _, isSet := lookup(name); !isSet && !handlesUnset {
				u.unset = collect.AppendUnique(u.unset, name)
			}
		}
		return template.Substitute(text, func(name string) (string, bool) {
			value, isSet := lookup(name)
			u.add(name, value)
			return value, isSet
		})
	}
}

// add records the value of a variable, unless raftcheck or the library has set it.
func (u *variables) add(name, value string) {
	_, isGiven := u.given[name]
	if value != "" && !isGiven && name != "COMPOSE_PROJECT_NAME" {
		u.fromCaller = collect.AppendUnique(u.fromCaller, deploy.Variable{Name: name, Value: value})
	}
}

// addPassedOn adds the variables that p names without a value, as in "environment: [NAME]".
func (u *variables) addPassedOn(p *types.Project) {
	addAll := func(values types.MappingWithEquals) {
		for name, value := range values {
			if value == nil {
				u.unset = collect.AppendUnique(u.unset, name)
			} else if *value == p.Environment[name] {
				u.add(name, *value)
			}
		}
	}
	for _, s := range p.Services {
		addAll(s.Environment)
		if s.Build != nil {
			addAll(s.Build.Args)
		}
	}
	for _, c := range p.Configs {
		u.add(c.Environment, p.Environment[c.Environment])
	}
}

// advice returns advice on the variables that are not set, or "" if there are none.
func (u *variables) advice() string {
	if len(u.unset) == 0 {
		return ""
	}
	return fmt.Sprintf("the Compose file uses variables that are not set, and so are empty: %s; "+
		"export them, or set them in .env", phrase.List(slices.Sorted(slices.Values(u.unset))))
}

// quotedLine matches the library's errors in an env file, which end with the text of the line.
var quotedLine = regexp.MustCompile(`(?s)(unterminated quoted value| in variable name) .*`)

// withoutSecrets returns an error of the library without the values that it may quote.
func (u *variables) withoutSecrets(err error) error {
	return secret.Error(err, func(text string) string {
		text = quotedLine.ReplaceAllString(text, "$1")
		return secret.NewFilter(deploy.SecretsOf(u.fromCaller)...).Text(text)
	})
}

// UnsetVariables returns advice on the variables that files need and that are not set, or "".
func UnsetVariables(ctx context.Context, files []string) string {
	_, used, _ := load(ctx, files, nil) // [Survey] reports errors
	return used.advice()
}

// load is [loadProject] with an error that quotes no secret, and that names the unset variables,
// which may be its cause.
func load(
	ctx context.Context, files []string, env map[string]string,
) (*types.Project, *variables, error) {
	used := &variables{given: env}
	p, err := loadProject(ctx, files, used)
	if err == nil {
		return p, used, nil
	}
	err = used.withoutSecrets(err)
	if len(used.unset) > 0 {
		err = fmt.Errorf("%w\n%s", err, used.advice())
	}
	return nil, used, err
}
