package campaign

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/document"
)

// started is something that decides which programs the runs of a plan start.
type started struct {
	what, text string
	// saved reports that the saved run names it, and not the user.
	saved bool
}

// Announce prints what the runs of the plan start. A history file may come from anybody, so if only
// such a file names a program, an argument or a variable, Announce asks the user, unless the
// options trust the file. The error carries the exit code.
func (p *Plan) Announce(ctx context.Context, env run.Env) error {
	all, err := p.starts()
	if err != nil || len(all) == 0 {
		return err
	}
	var foreign []string
	for _, s := range all {
		if s.saved {
			foreign = append(foreign, s.what)
		}
	}
	untrusted := p.OnlyHistory && !p.Options.Trust && foreign != nil
	warning := "only the history names the " + strings.Join(foreign, " and the ") +
		", and a history can name any program"
	fmt.Fprintln(env.Stderr, "the runs start:")
	for _, s := range all {
		const width = 140
		if !untrusted {
			s.text = terminal.Clip(s.text, width)
		}
		fmt.Fprintln(env.Stderr, terminal.Sanitize(fmt.Sprintf("  %-11s %s", s.what, s.text)))
	}
	switch {
	case !untrusted:
		return nil
	case !terminal.CanAsk(env.Stdin):
		return exit.Usagef("read the lines above, and pass --trust if they may run on this machine",
			"%s; nothing was started", warning)
	case terminal.Confirm(ctx, env.Stdin, env.Stderr, warning+". Start?"):
		return nil
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	}
	return exit.Usagef("--binary and --system replace what the history names", "nothing was started")
}

// starts lists the builds, the options of the system, and the commands in the system's file.
func (p *Plan) starts() (all []started, err error) {
	cfg, opts := p.Config, p.Options
	if cfg.Runtime == "fake" { // which starts no program
		return nil, nil
	}
	add := func(what, text string, saved bool) {
		if text != "" {
			all = append(all, started{what, settings.Quote(text), saved})
		}
	}
	src := p.source()
	inSettings := cmp.Or(cfg.Image, cfg.Binary, cfg.Dockerfile) != ""
	saved := !opts.namesBuild() && (inSettings || opts.System == "")
	add("executable", src.Binary, saved)
	add("image", src.Image, saved)
	add("Dockerfile", src.Dockerfile, saved)
	if b, ok := p.System.(sut.Builder); ok && src == (sut.Source{}) {
		add("package", b.MainPackage(), false)
	}
	add("upgrade", cfg.UpgradeTo, opts.UpgradeTo == "")
	add("options", settings.Options(cfg.SystemOptions), true)
	if cfg.SystemSpec == "" {
		return all, nil
	}
	add("system", cfg.System, opts.System == "")
	file, err := document.Parse(cfg.System, cfg.SystemSpec)
	if err != nil {
		return nil, err
	}
	return append(all, commandsIn(file, "")...), nil
}

// startingKeys are the keys of a system's file, at any depth, that say how a program is started.
var startingKeys = []string{"compose", "options", "node", "program", "command"}

// commandsIn returns the values of the startingKeys in a map of a system's file. They are shown as
// they are written, since a template may give each node another command.
func commandsIn(v document.Value, path string) (all []started) {
	fields, _ := v.Map() // other values have no keys
	for _, f := range fields {
		if !slices.Contains(startingKeys, f.Key) {
			all = append(all, commandsIn(f, path+settings.Quote(f.Key)+".")...)
			continue
		}
		text, _ := f.MarshalJSON() // it never fails
		all = append(all, started{what: path + f.Key, text: string(text)})
	}
	return all
}
