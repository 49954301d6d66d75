package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// dependencyTimeout bounds the wait for a service that another service depends on, unless its
	// health check has a limit.
	dependencyTimeout = 5 * time.Minute
	// pollInterval is the shortest time between two looks at such a service.
	pollInterval = 200 * time.Millisecond
	// healthTimeout is Docker's default for one attempt of a health check.
	healthTimeout = 30 * time.Second
)

// Dependency is a service for which others wait. The other methods are called once it has started.
type Dependency interface {
	// Started returns a channel that is closed when it has started for the first time.
	Started() <-chan struct{}
	// Image returns the image that it runs.
	Image(ctx context.Context) (deploy.Image, error)
	// Succeeds runs a command beside its processes, and reports whether that exits with code 0 in
	// time.
	Succeeds(ctx context.Context, command []string, timeout time.Duration) bool
	// HasEnded reports whether it has ended, and with which exit code.
	HasEnded(ctx context.Context) (code int, ended bool)
	// LastOutput returns the last lines that it has written.
	LastOutput(ctx context.Context) string
}

// AwaitNeeds waits until the services that s depends on are in the states that it needs. find
// returns the service with a name.
func (p *Project) AwaitNeeds(
	ctx context.Context, s deploy.Service, find func(name string) Dependency,
) error {
	for _, name := range slices.Sorted(maps.Keys(s.Needs)) {
		other := find(name)
		select {
		case <-other.Started():
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		var err error
		switch s.Needs[name] {
		case deploy.Healthy:
			err = p.awaitHealth(ctx, name, other)
		case deploy.Completed:
			err = awaitCompletion(ctx, other)
		}
		if err != nil {
			return beside.WithLastWords(fmt.Errorf("wait for the dependency %s: %w", name, err),
				other.LastOutput(ctx))
		}
	}
	return nil
}

func awaitCompletion(ctx context.Context, d Dependency) error {
	ctx, cancel := context.WithTimeout(ctx, dependencyTimeout)
	defer cancel()
	var code int
	err := wait.Until(ctx, pollInterval, func() (ended bool) {
		code, ended = d.HasEnded(ctx)
		return ended
	})
	if err == nil && code != 0 {
		err = fmt.Errorf("that service exited with code %d", code)
	}
	return err
}

// awaitHealth repeats the health check of a service until it succeeds.
func (p *Project) awaitHealth(ctx context.Context, name string, d Dependency) error {
	image, err := d.Image(ctx)
	if err != nil {
		return err
	}
	command, health, err := p.healthCheck(name, image)
	if err != nil {
		return err
	}
	waitCtx, cancel := context.WithTimeout(ctx, health.Limit)
	defer cancel()
	for waitCtx.Err() == nil {
		if d.Succeeds(waitCtx, command, health.Timeout) {
			return nil
		}
		if code, ended := d.HasEnded(ctx); ended {
			return fmt.Errorf("that service exited with code %d before it was healthy", code)
		}
		wait.Sleep(waitCtx, pollInterval)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("its health check %q did not succeed within %v", command, health.Limit)
}

// healthCheck returns the command of a service's health check, and the check with its times. What
// the service does not set comes from its image.
func (p *Project) healthCheck(
	name string, image deploy.Image,
) (command []string, health deploy.Health, err error) {
	health.Limit = dependencyTimeout
	for _, s := range slices.Concat(p.Nodes, p.Others) {
		if s.Name == name && s.Health != nil {
			health = *s.Health
			health.Test = p.RemapAll(health.Test)
		}
	}
	if len(health.Test) == 0 {
		health.Test, health.Timeout = image.Health.Test, cmp.Or(health.Timeout, image.Health.Timeout)
	}
	health.Timeout = cmp.Or(health.Timeout, healthTimeout)
	switch test := health.Test; {
	case len(test) < 2:
		return nil, health, errors.New("that service must be healthy, but it has no health check")
	case test[0] == "CMD-SHELL":
		return []string{"/bin/sh", "-c", test[1]}, health, nil
	}
	return health.Test[1:], health, nil
}
