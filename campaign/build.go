package campaign

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/provision"
)

// source returns the build that the settings or the system name.
func (l Launch) source() sut.Source {
	cfg := l.Config
	return provision.SourceOf(
		sut.Source{Image: cfg.Image, Binary: cfg.Binary, Dockerfile: cfg.Dockerfile}, l.System)
}

// FindBuild makes the plan run on the builds of the saved run, of which raftcheck keeps copies,
// unless the options name other builds. If a copy is gone, the plan runs on the build that the
// settings name, which may have changed. FindBuild writes a line to notes for each choice of a
// build that may surprise the user.
func (p *Plan) FindBuild(ctx context.Context, notes io.Writer) error {
	if !p.KnowsBuilds() {
		p.OtherBuild = p.Rights().KnowsBuild != p.savedRights().KnowsBuild // another kind of cluster
		return nil
	}
	notify := func(text string) { fmt.Fprintln(notes, terminal.Sanitize(text)) }
	cfg, src := &p.Config, p.launch().source()
	// The header lists the initial build and then the upgrade. Earlier releases saved no builds, so
	// pad the list to make both indexes valid.
	savedBuilds := append(slices.Clone(p.History.Header.Builds), history.Build{}, history.Build{})
	if p.Options.namesBuild() {
		p.OtherBuild = !p.isBuild(ctx, src, savedBuilds[0])
	} else if kept, err := p.findCopy(ctx, src, savedBuilds[0], "--binary", notify); err != nil {
		return err
	} else if kept != (sut.Source{}) {
		cfg.Image, cfg.Binary, cfg.Dockerfile = kept.Image, kept.Binary, ""
	}
	if cfg.UpgradeTo == "" || cfg.Runtime == "fake" {
		return nil
	}
	upgrade, err := provision.ResolveBuild(cfg.UpgradeTo, cfg.Runtime)
	if p.Options.UpgradeTo != "" {
		p.OtherBuild = p.OtherBuild || !p.isBuild(ctx, upgrade, savedBuilds[1])
		return err
	}
	if err != nil {
		upgrade.Binary = cfg.UpgradeTo // the file no longer exists
	}
	kept, err := p.findCopy(ctx, upgrade, savedBuilds[1], "--upgrade-to", notify)
	cfg.UpgradeTo = cmp.Or(kept.Binary, kept.Image, cfg.UpgradeTo)
	return err
}

// isBuild reports whether src is known to hold the build b.
func (p *Plan) isBuild(ctx context.Context, src sut.Source, b history.Build) bool {
	if b.Digest == "" || src == (sut.Source{}) {
		return false
	}
	current, err := provision.FindBuild(ctx, src, p.Config.Runtime)
	return err == nil && current.Same(b)
}

// findCopy returns the copy of the build that ran, or an empty source if the copy is gone. src is
// the source in the settings; it has neither an executable nor an image if the build was compiled
// from source code. flag is the flag that names another build.
func (p *Plan) findCopy(
	ctx context.Context, src sut.Source, original history.Build, flag string, notify func(string),
) (kept sut.Source, err error) {
	kept.Binary = original.Kept
	if p.Rights().Images && !provision.IsProgram(original.Kept, p.Config.Runtime) {
		kept = sut.Source{Image: original.Kept}
	}
	configured, hasDigest := cmp.Or(src.Binary, src.Image), original.Digest != ""
	var current history.Build
	var findErr error
	if configured != "" {
		current, findErr = provision.FindBuild(ctx, src, p.Config.Runtime)
	}
	description := cmp.Or(original.String(), "whose version and digest were not recorded")
	changed := hasDigest && configured != "" && findErr == nil && !current.Same(original)
	switch {
	case p.isBuild(ctx, kept, original):
		if configured == "" {
			notify(fmt.Sprintf("using the run's original build, %v; pass %s FILE to try another build",
				original, flag))
		} else if changed {
			notify(fmt.Sprintf("%s has changed since the run; using the run's original build, %v; pass "+
				"%s %s to try the new build", configured, original, flag, configured))
		}
		p.replacedBuilds = append(p.replacedBuilds, cmp.Or(configured, src.Dockerfile))
		return kept, nil
	case findErr != nil && (src.Binary != "" || provision.IsProgram(src.Image, p.Config.Runtime)):
		return kept, exit.WithHint(fmt.Errorf("cannot find the run's original build, %s: %w",
			description, findErr), flag+" FILE selects the build to use")
	case findErr != nil:
		notify(fmt.Sprintf("the run's original image, %s, is not on this machine; pulling %s; pass "+
			"%s FILE to use another build", description, configured, flag))
	case hasDigest && configured == "":
		p.OtherBuild = true
		notify(fmt.Sprintf("the run's original build, %v, is gone; rebuilding the node; pass %s FILE "+
			"to use another build", original, flag))
	case changed:
		p.OtherBuild = true
		notify(fmt.Sprintf("%s differs from the run's original build, which is gone: the current "+
			"build is %v, and the original was %v", configured,
			current, original))
	}
	return sut.Source{}, nil
}
