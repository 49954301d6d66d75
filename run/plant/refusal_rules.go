package plant

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// RefusalRules describes how a system file classifies a write that the store refuses.
type RefusalRules struct {
	// HasFailRule is set if some response counts as a definite failure. It is always set for Go
	// adapters and client programs, whose rules cannot be inspected.
	HasFailRule bool
	// CatchAll is the "file:line" of a rule that makes every error unknown, or "".
	CatchAll string
}

// RefusalRulesOf reads the rules for put in the system file.
func RefusalRulesOf(cfg config.Config) (r RefusalRules) {
	file, err := yamldoc.Parse(cfg.System, cfg.SystemSpec)
	if err != nil || len(file.At("put").List()) == 0 {
		return RefusalRules{HasFailRule: true}
	}
	for _, request := range file.At("put").List() {
		for _, rule := range slices.Concat(request.At("answers").List(), file.At("errors").List()) {
			is, _ := rule.At("is").Text() // the adapter has checked the file
			if is == "fail" {
				return RefusalRules{HasFailRule: true}
			}
			if is == "unknown" && len(rule.At("status").List())+len(rule.At("when").List()) == 0 {
				r.CatchAll = cmp.Or(r.CatchAll, rule.Position())
				break
			}
		}
	}
	return r
}
