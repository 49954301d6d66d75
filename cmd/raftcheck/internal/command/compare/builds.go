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

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// build is OLD or NEW, with the configuration of its runs.
type build struct {
	name string
	cfg  config.Config
	// from has the settings that the file of the build sets.
	from settings.Positions
	// identity is what the first run of the build has recorded about its program.
	identity history.Build
}

// readBuilds parses the arguments that name OLD and NEW. common has the settings that they share.
func readBuilds(names []string, common config.Config, fake string) (sides [2]build, err error) {
	if sides[0], err = readBuild(names[0], common); err == nil {
		common.Fake = fake
		sides[1], err = readBuild(names[1], common)
	}
	return sides, err
}

// readBuild parses the argument that names a build: an executable, an image, or a settings file.
func readBuild(name string, common config.Config) (s build, err error) {
	s = build{name: name, cfg: common}
	s.cfg.SystemOptions = maps.Clone(common.SystemOptions)
	if ext := filepath.Ext(name); ext == ".yaml" || ext == ".yml" {
		if s.from, err = settings.Read(name, settings.Flags(&s.cfg)); err != nil {
			return s, err
		}
	} else {
		src, err := provision.ResolveBuild(name, common.Runtime)
		if err != nil {
			return s, exit.WithHint(err, "a build can also be given as a settings file (YAML)")
		}
		s.cfg.Binary, s.cfg.Image = src.Binary, src.Image
	}
	return s, s.from.Locate(s.cfg.Validate())
}

// program returns the executable or the image of the build; "" if its settings name neither.
func (b build) program() string { return cmp.Or(b.cfg.Binary, b.cfg.Image) }

// identify records the program of a build from one of its runs.
func (c *comparer) identify(side int, p plan, res run.Result) {
	at := 0
	if side == newSide && c.isUpgrade(p) {
		at = 1
	}
	b := &c.sides[side].identity
	if b.Digest == "" && res.Report != nil && at < len(res.Report.Run.Builds) {
		*b = res.Report.Run.Builds[at]
		b.Kept = "" // the copy may be removed with the run
	}
}

// writeBuilds writes a line for each build, with its version and digest.
func (r *comparison) writeBuilds(out io.Writer) {
	const unknown = "no run recorded its digest"
	printLine(out, "OLD: %s (%s)", r.Old, cmp.Or(r.OldBuild.String(), unknown))
	printLine(out, "NEW: %s (%s)", r.New, cmp.Or(r.NewBuild.String(), unknown))
}

// setCommand sets [comparer.command]. It names the source of each secret option, not its value.
func (c *comparer) setCommand(specs [2]run.Spec) {
	words := append([]string{"raftcheck compare", shell.Quote(c.sides[oldSide].name),
		shell.Quote(c.sides[newSide].name)}, c.opts.Arguments...)
	for _, name := range slices.Sorted(maps.Keys(c.opts.SystemOptions)) {
		option := map[string]string{name: c.opts.SystemOptions[name]}
		for _, s := range specs {
			source := s.Config.SystemOptions[name]
			if _, isSecret := s.Config.Secrets[source]; isSecret {
				option[name] = source
			}
		}
		words = append(words, "--system-option", shell.Quote(settings.Options(option)))
	}
	c.command = strings.Join(words, " ")
}

// shareLimits keeps NEW from getting looser limits for outages by declaring slower elections.
func (c *comparer) shareLimits(specs [2]run.Spec) {
	settings.ShareLimits([2]*config.Config{&c.sides[oldSide].cfg, &c.sides[newSide].cfg},
		[2]time.Duration{specs[oldSide].Capabilities.ElectionTimeout,
			specs[newSide].Capabilities.ElectionTimeout})
}

// onOld returns the settings with which OLD repeats a run of NEW.
func (c *comparer) onOld(cfg config.Config) config.Config {
	from, to := c.sides[newSide].cfg, c.sides[oldSide].cfg
	old := cfg
	for field, value := range reflect.ValueOf(to).Fields() {
		if !reflect.DeepEqual(value.Interface(), reflect.ValueOf(from).FieldByIndex(field.Index).
			Interface()) {
			reflect.ValueOf(&old).Elem().FieldByIndex(field.Index).Set(value)
		}
	}
	if old.Seed = cfg.Seed; c.opts.Search { // without a search, each build keeps its own settings
		old = settings.Take(old, cfg, settings.Planning)
		old.TimeLimit = cfg.TimeLimit // the steps must fit
	}
	old.SystemOptions = changeOptions(cfg.SystemOptions, from.SystemOptions, to.SystemOptions)
	if from.System != to.System {
		old.SystemSpec, old.SystemFiles = to.SystemSpec, to.SystemFiles
	}
	return old
}

// changeOptions returns options with the changes that turn the options from into the options to.
func changeOptions(options, from, to map[string]string) map[string]string {
	changed := map[string]string{}
	for name, value := range options {
		if from[name] == to[name] {
			changed[name] = value
		}
	}
	for name, value := range to {
		if from[name] != value {
			changed[name] = value
		}
	}
	return changed
}
