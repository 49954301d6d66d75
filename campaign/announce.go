package campaign

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// Launch has what decides which programs the runs of a saved plan start, and whether they may.
type Launch struct {
	Config  config.Config
	System  sut.System
	Options Options // what the user has chosen
	Trusted bool    // see [Plan.Trusted]
	provenance
}

// provenance says where a saved run and its builds come from.
type provenance struct {
	isOwn          bool     // the run was made on this machine
	hasUsersSystem bool     // see [hasUsersSystem]
	replacedBuilds []string // the builds in the settings that [Plan.FindBuild] has replaced by copies
}

func (p *Plan) launch() Launch {
	return Launch{p.Config, p.System, p.Options, p.Trusted, p.provenance}
}

// Announce is [Launch.Announce] for the runs of the plan.
func (p *Plan) Announce(ctx context.Context, env run.Env) error {
	return p.launch().Announce(ctx, env)
}

// Announce prints the programs and images that the runs will start, and returns nil if they
// may start. It is the only place that decides whether a saved run may start programs. A saved file
// may come from anybody, so unless it is trusted, Announce asks the user to confirm every setting
// that comes from the file rather than the command line. For a run that the user has made, it
// prints only the variables that are missing. The error carries the exit code.
func (l Launch) Announce(ctx context.Context, env run.Env) error {
	if d := deploy.Of(l.System); d != nil && d.Unset != "" { // runs do not save the variables
		terminal.PrintNotes(env.Stderr, []string{d.Unset})
	}
	launchSettings, err := l.launchSettings()
	if err != nil || len(launchSettings) == 0 || l.isOwn {
		return err
	}
	var fromFileOnly []string
	for _, s := range launchSettings {
		if s.needsTrust && !slices.Contains(fromFileOnly, s.label) {
			fromFileOnly = append(fromFileOnly, s.label)
		}
	}
	untrusted := !l.Trusted && !l.Options.TrustPrograms && fromFileOnly != nil
	warning := "only the saved run specifies the " + strings.Join(fromFileOnly, " and the ") +
		", and somebody else's run can make raftcheck start any program"
	fmt.Fprintln(env.Stderr, "the runs will start:")
	for _, s := range launchSettings {
		const width = 140
		if !untrusted {
			if s.onlyInPrompt {
				continue
			}
			s.text = terminal.Clip(s.text, width)
		}
		line := strings.ReplaceAll(fmt.Sprintf("  %-11s %s", s.label, s.text), "\n", `\n`)
		fmt.Fprintln(env.Stderr, terminal.Sanitize(line))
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
	return exit.Usagef("use --binary, --system or --runtime to override the saved values",
		"nothing was started")
}

// AllowMaintenance returns the environment for the runs of a saved plan. On a running
// cluster, they may run maintenance tasks only with --trust, or if env already allows that.
// The error says that the plan needs --trust.
func (o Options) AllowMaintenance(env run.Env, in run.Plan) (run.Env, error) {
	if rights.On(in.Config.Runtime).CreatesNodes {
		return env, nil
	}
	if o.TrustPrograms {
		env.Maintainable = append(slices.Clip(env.Maintainable), in.Config.System)
	}
	q, err := env.Request(in)
	if err != nil {
		return env, err
	}
	return env, q.CheckMaintenance("pass --trust to allow that")
}

// AllowMaintenance is [Options.AllowMaintenance] for the plan. It does not require --trust if the
// saved run is trusted and has itself tested a running cluster.
func (p *Plan) AllowMaintenance(env run.Env) (run.Env, error) {
	opts := p.Options
	opts.TrustPrograms = opts.TrustPrograms || p.Trusted && !p.savedRights().SoleUser
	return opts.AllowMaintenance(env, p.ToRun())
}
