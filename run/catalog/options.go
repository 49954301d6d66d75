package catalog

import (
	"maps"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/systems/described"
)

// EffectiveOptions returns the options in cfg, and the defaults that the system file in cfg has for
// the other options. It adds no default of a secret option.
func EffectiveOptions(cfg config.Config, system sut.System) map[string]string {
	all := map[string]string{}
	if file, err := yamldoc.Parse(cfg.System, cfg.SystemSpec); err == nil && cfg.SystemSpec != "" {
		options, _ := file.At("options").Map() // the file may have none
		for _, option := range options {
			var values []string
			if option.Decode(&values) == nil && !IsSecret(cfg, system, option.Key) {
				all[option.Key] = append(values, "")[0]
			}
		}
	}
	maps.Copy(all, cfg.SystemOptions)
	return all
}

// IsSecret reports whether an option of a system is secret with the settings cfg.
func IsSecret(cfg config.Config, system sut.System, option string) (isSecret bool) {
	if s, ok := system.(*described.System); ok {
		_, isSecret = s.Secrets()[option]
		isSecret = isSecret || secret.IsSource(cfg.SystemOptions[option]) // s has only its value
	}
	return isSecret
}
