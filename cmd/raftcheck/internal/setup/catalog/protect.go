package catalog

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// protect keeps the secret options of cfg, and the secrets of its Compose file, out of all output.
func protect(cfg *config.Config, fromCompose []string) {
	s := secret.Sources{Inferred: fromCompose}
	for _, value := range cfg.Secrets {
		s.Declared = append(s.Declared, string(value))
	}
	// Arguments name files and builds, but NAME=VALUE may be a secret option, also of another system.
	args := slices.DeleteFunc(slices.Clone(os.Args),
		func(arg string) bool { return strings.Contains(arg, "=") })
	dir, _ := os.Getwd()                                // after an error, more is hidden
	s.Settings, _ = json.Marshal([]any{cfg, args, dir}) // likewise
	secret.Protect(s)
}
