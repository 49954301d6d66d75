package compare

import (
	"cmp"
	"io"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/run/settings"
)

// build is OLD or NEW, with the configuration of its runs.
type build struct {
	name string
	cfg  config.Config
	// positions has the settings that the build's settings file sets, with their places in the file.
	// It is empty if the build was given as an executable or an image.
	positions settings.Positions
	// identity has the version and the digest of the program. It is zero until a run has recorded
	// them.
	identity history.Build
}

// readBuilds parses the arguments that name OLD and NEW. common has the settings that they share,
// and fake is [Options.FakeBugs].
func readBuilds(names []string, common config.Config, fake string) (sides [2]build, err error) {
	if sides[oldSide], err = readBuild(names[0], common); err == nil {
		common.Fake = fake
		sides[newSide], err = readBuild(names[1], common)
	}
	return sides, err
}

// readBuild parses the argument that names a build: an executable, an image, or a settings file.
func readBuild(name string, common config.Config) (b build, err error) {
	b = build{name: name, cfg: common}
	b.cfg.SystemOptions = maps.Clone(common.SystemOptions)
	if ext := filepath.Ext(name); ext == ".yaml" || ext == ".yml" {
		if b.positions, err = settings.Read(name, settings.Flags(&b.cfg)); err != nil {
			return b, err
		}
	} else {
		src, err := provision.ResolveBuild(name, common.Runtime)
		if err != nil {
			return b, exit.WithHint(err, "a build can also be given as a settings file (YAML)")
		}
		b.cfg.Binary, b.cfg.Image = src.Binary, src.Image
	}
	return b, b.positions.Locate(b.cfg.Validate())
}

// program returns the executable or the image of the build; "" if its settings name neither.
func (b build) program() string { return cmp.Or(b.cfg.Binary, b.cfg.Image) }

// recordIdentity sets [build.identity] from the report of a run, unless it is already known.
func (g *gate) recordIdentity(side int, p run.Plan, res run.Result) {
	index := 0
	if side == newSide && g.isUpgrade(p) {
		index = 1 // the report of an upgrade lists the old build first
	}
	b := &g.sides[side].identity
	if b.Digest == "" && res.Report != nil && index < len(res.Report.Run.Builds) {
		*b = res.Report.Run.Builds[index]
		b.Kept = "" // the copy may be removed with the run
	}
}

// writeBuilds writes a line for each build, with its version and digest.
func (r *comparison) writeBuilds(out io.Writer) {
	const unknown = "no run recorded its digest"
	printLine(out, "OLD: %s (%s)", r.Old, cmp.Or(r.OldBuild.String(), unknown))
	printLine(out, "NEW: %s (%s)", r.New, cmp.Or(r.NewBuild.String(), unknown))
}

// setCommand sets [gate.command]. It names the source of each secret option, not its value.
func (g *gate) setCommand(specs [2]run.Spec) {
	words := append([]string{"raftcheck compare", shell.Quote(g.sides[oldSide].name),
		shell.Quote(g.sides[newSide].name)}, g.opts.Arguments...)
	for _, name := range slices.Sorted(maps.Keys(g.opts.SystemOptions)) {
		option := map[string]string{name: g.opts.SystemOptions[name]}
		for _, s := range specs {
			source := s.Config.SystemOptions[name]
			if _, isSecret := s.Config.Secrets[source]; isSecret {
				option[name] = source
			}
		}
		words = append(words, "--system-option", shell.Quote(settings.Options(option)))
	}
	g.command = strings.Join(words, " ")
}

// shareLimits keeps NEW from getting looser limits for outages by declaring slower elections.
func (g *gate) shareLimits(specs [2]run.Spec) {
	settings.ShareLimits([2]*config.Config{&g.sides[oldSide].cfg, &g.sides[newSide].cfg},
		[2]time.Duration{specs[oldSide].Capabilities.ElectionTimeout,
			specs[newSide].Capabilities.ElectionTimeout})
}

// settingsForOld returns the settings with which OLD repeats a run of NEW that had the settings
// cfg. Each field in which the two builds differ gets the value of OLD.
func (g *gate) settingsForOld(cfg config.Config) config.Config {
	ofNew, ofOld := g.sides[newSide].cfg, g.sides[oldSide].cfg
	old := cfg
	inOld, inNew := reflect.ValueOf(&ofOld).Elem(), reflect.ValueOf(&ofNew).Elem()
	for i := range inOld.NumField() {
		if !reflect.DeepEqual(inOld.Field(i).Addr().Interface(), inNew.Field(i).Addr().Interface()) {
			reflect.ValueOf(&old).Elem().Field(i).Set(inOld.Field(i))
		}
	}
	old.Seed = cfg.Seed
	if g.opts.Search { // without a search, each build keeps its own settings
		old = settings.Take(old, cfg, settings.Planning)
		old.TimeLimit = cfg.TimeLimit // the steps of the plan must fit into the run
	}
	old.SystemOptions = changeOptions(cfg.SystemOptions, ofNew.SystemOptions, ofOld.SystemOptions)
	if ofNew.System != ofOld.System {
		old.SystemSpec, old.SystemFiles = ofOld.SystemSpec, ofOld.SystemFiles
	}
	return old
}

// changeOptions returns a copy of options in which each option that differs between source and
// target has the value of target, or is absent if target lacks it.
func changeOptions(options, source, target map[string]string) map[string]string {
	changed := map[string]string{}
	for name, value := range options {
		if source[name] == target[name] {
			changed[name] = value
		}
	}
	for name, value := range target {
		if source[name] != value {
			changed[name] = value
		}
	}
	return changed
}
