package catalog

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// protectSecrets keeps the secret options of cfg, and the secrets of its Compose file, out of all
// output.
func protectSecrets(cfg *config.Config, fromCompose []string) {
	s := secret.Sources{Inferred: fromCompose}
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
