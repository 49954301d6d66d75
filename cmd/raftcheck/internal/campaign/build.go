package campaign

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// UseBuild makes the plan run on src instead of the build of the saved run.
func (p *Plan) UseBuild(src sut.Source) {
	p.Config.Image, p.Config.Binary, p.Config.Dockerfile = src.Image, src.Binary, src.Dockerfile
	p.OtherBuild = true
}

// FindBuild makes the plan run on the build of the saved run, of which raftcheck keeps a copy. If
// the copy is gone, the plan runs on the build that the settings name, which may have changed.
// FindBuild calls notify with a message for each choice of a build that may surprise the user.
func (p *Plan) FindBuild(ctx context.Context, notify func(string)) error {
	cfg := &p.Config
	src := sut.Source{Image: cfg.Image, Binary: cfg.Binary, Dockerfile: cfg.Dockerfile}
	if s, ok := p.System.(sut.Sourced); ok && src == (sut.Source{}) {
		src = s.Source()
	}
	ran := append(slices.Clone(p.ran), history.Build{}, history.Build{}) // earlier releases saved none
	if !p.OtherBuild {
		kept, err := p.findCopy(ctx, src, ran[0], notify)
		if err != nil {
			return err
		}
		if kept != (sut.Source{}) {
			cfg.Image, cfg.Binary, cfg.Dockerfile = kept.Image, kept.Binary, ""
		}
	}
	if cfg.UpgradeTo == "" || cfg.Runtime == "fake" {
		return nil
	}
	next, err := provision.Named(cfg.UpgradeTo, cfg.Runtime)
	if err != nil {
		next.Binary = cfg.UpgradeTo // the file no longer exists
	}
	kept, err := p.findCopy(ctx, next, ran[1], notify)
	cfg.UpgradeTo = cmp.Or(kept.Binary, kept.Image, cfg.UpgradeTo)
	return err
}

// findCopy returns the copy of the build that ran, or an empty source if the copy is gone. src is
// the source in the settings; it has neither an executable nor an image if the build was compiled
// from source code.
func (p *Plan) findCopy(
	ctx context.Context, src sut.Source, ran history.Build, notify func(string),
) (kept sut.Source, err error) {
	if kept.Binary = ran.Kept; p.Config.Runtime == "docker" {
		kept = sut.Source{Image: ran.Kept}
	}
	same := func(b history.Build, err error) bool { return err == nil && b.Digest == ran.Digest }
	named, known := cmp.Or(src.Binary, src.Image), ran.Digest != ""
	var current history.Build
	var findErr error
	if named != "" {
		current, findErr = provision.FindBuild(ctx, src, p.Config.Runtime)
	}
	switch {
	case known && ran.Kept != "" && same(provision.FindBuild(ctx, kept, p.Config.Runtime)):
		if named == "" {
			notify(fmt.Sprintf("using the build of the run, %v; --binary FILE tries another", ran))
		} else if findErr == nil && !same(current, nil) {
			notify(fmt.Sprintf("%s has changed since the run; using the build of the run, %v; "+
				"--binary or --image %s tries the new one", named, ran, named))
		}
		return kept, nil
	case findErr != nil && (src.Binary != "" || p.Config.Runtime == "local"):
		return kept, hint.Add(fmt.Errorf("the build of the run is gone: %w", findErr),
			"--binary FILE names the build to use")
	case known && named == "":
		p.OtherBuild = true
		notify(fmt.Sprintf("the build of the run, %v, is gone; rebuilding the node", ran))
	case known && findErr == nil && !same(current, nil):
		p.OtherBuild = true
		notify(fmt.Sprintf("%s differs from the build of the run, which is gone: %v, not %v", named,
			current, ran))
	}
	return sut.Source{}, nil // an image that is missing can be pulled
}
