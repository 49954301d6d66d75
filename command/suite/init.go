package suite

import (
	"cmp"
	_ "embed" // for the template
	"regexp"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

//go:embed night.yaml.tmpl
var nightTemplate string

// zeroUnits matches the units at the end of a duration such as 1h0m0s.
var zeroUnits = regexp.MustCompile(`([hm])(0[ms])+$`)

// Init prints the file of a night for the system and the build that cfg names. A budget of 0 means
// the default. The error carries the exit code.
func Init(env run.Env, cfg config.Config, budget time.Duration) error {
	if budget < 0 {
		return exit.Usagef("--budget 1h", "--budget %v: want a positive duration", budget)
	}
	if err := cfg.Validate(); err != nil {
		return exit.With(exit.Usage, err)
	}
	space, err := explore.SpaceOf(env.Catalog.WithNamed(cfg.System, cfg.SystemOptions),
		explore.Defaults(cfg), func(string) bool { return false })
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	t := template.New("night").Funcs(template.FuncMap{"scalar": yamldoc.FlagValue})
	return template.Must(t.Parse(nightTemplate)).Execute(env.Stdout, struct {
		config.Config
		Name, Budget, Workloads string
		CanSearch               bool
	}{
		Config:    cfg,
		CanSearch: catalog.RightsOf(cfg.System).CreatesNodes,
		Name:      space.System.Name(),
		Budget:    zeroUnits.ReplaceAllString(cmp.Or(budget, explore.NightBudget).String(), "$1"),
		Workloads: strings.Join(slices.Compact(space.Workloads), ", "),
	})
}
