package catalog

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// protectSecrets keeps the secret options of cfg, and the secrets that the system takes from the
// environment, out of all output.
func protectSecrets(cfg *config.Config, system sut.System) {
	s := secret.Sources{Inferred: SecretsOfEnvironment(cfg, system)}
	for _, value := range cfg.Secrets {
		s.Declared = append(s.Declared, string(value))
	}
	// Text in s.Settings is public, such as the names of files and builds in the arguments. Leave out
	// NAME=VALUE arguments, which may hold a secret option of this or another system.
	args := slices.DeleteFunc(slices.Clone(os.Args),
		func(arg string) bool { return strings.Contains(arg, "=") })
	// Errors are safe to ignore: with less public text, more is hidden.
	dir, _ := os.Getwd()
	s.Settings, _ = json.Marshal([]any{cfg, args, dir})
	secret.Protect(s)
}

// SecretsOfEnvironment returns the secrets that reach a system from the caller's environment, other
// than by options.
func SecretsOfEnvironment(cfg *config.Config, system sut.System) []string {
	if d := deploy.Of(system); d != nil {
		return d.Secrets()
	}
	if attachspec.Of(system) == nil {
		return nil
	}
	// The commands and client programs of a running cluster inherit the whole environment. Most of it
	// has nothing to do with them, so a variable counts only if the file or its own name suggests so.
	var inherited []deploy.Variable
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if strings.Contains(cfg.SystemSpec, "$"+name) || strings.Contains(cfg.SystemSpec, "${"+name) ||
			secret.IsCredential(name, value) && !secret.IsPlain(value) {
			inherited = append(inherited, deploy.Variable{Name: name, Value: value})
		}
	}
	return deploy.SecretsOf(inherited)
}
