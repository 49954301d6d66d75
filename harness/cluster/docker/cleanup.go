package docker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
)

// Item is an object on the engine that a run has created.
type Item struct {
	// Kind is "container", "network", "volume" or "image".
	Kind string
	// Name is its readable name.
	Name string

	id string
}

func (i Item) String() string { return i.Kind + " " + i.Name }

// Run describes the objects of one run on the engine.
type Run struct {
	// ID is the ID of the run.
	ID string
	// Owner is the process that created it, <host>:<pid>:<start time>.
	Owner string
	// Created is when the first of its items was created.
	Created time.Time
	// Alive says that the run's harness certainly still runs, and Dead that it certainly has ended.
	// Both are false if the run has no reaper on the engine and was started on another machine or in
	// another container.
	Alive, Dead bool
	// Keep says that the run must be kept.
	Keep bool
	// Items lists its objects.
	Items []Item
}

// Runs returns all runs with objects on the engine, oldest first.
func (e *Engine) Runs(ctx context.Context) ([]Run, error) {
	items, err := e.list(ctx, "")
	return runsOf(items), err
}

// runsOf groups objects by run.
func runsOf(items []labelledItem) []Run {
	byID, hadReaper := map[string]*Run{}, map[string]bool{}
	for _, item := range items {
		id := item.labels[LabelRun]
		r := byID[id]
		if r == nil {
			r = &Run{ID: id, Owner: item.labels[LabelOwner]}
			byID[id] = r
		}
		if o, ok := parseOwner(item.labels[LabelOwner], item.labels[LabelBoot]); ok {
			r.Alive, r.Dead = r.Alive || o.liveness() == alive, r.Dead || o.liveness() == dead
		}
		r.Alive = r.Alive || item.endsWithHarness() && item.isRunning
		hadReaper[id] = hadReaper[id] || item.labels[LabelGuarded] == "true"
		if sec, err := strconv.ParseInt(item.labels[LabelCreated], 10, 64); err == nil {
			if at := time.Unix(sec, 0); r.Created.IsZero() || at.Before(r.Created) {
				r.Created = at
			}
		}
		r.Keep = r.Keep || item.labels[LabelKeep] == "true"
		r.Items = append(r.Items, item.Item)
	}
	runs := make([]Run, 0, len(byID))
	for id, r := range byID {
		// A run that had a reaper container is dead if nothing shows that it is alive.
		r.Dead = !r.Alive && (r.Dead || hadReaper[id])
		runs = append(runs, *r)
	}
	slices.SortFunc(runs, func(a, b Run) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID))
	})
	return runs
}

// ReapDead removes the runs that are certainly dead and are not marked to be kept. It returns the
// removed runs.
func (e *Engine) ReapDead(ctx context.Context) ([]Run, error) {
	runs, err := e.Runs(ctx)
	if err != nil {
		return nil, err
	}
	var reaped []Run
	var errs []error
	for _, r := range runs {
		if !r.Dead || r.Keep {
			continue
		}
		if r.Items, err = e.Reap(ctx, r.ID); err != nil {
			errs = append(errs, err)
		}
		reaped = append(reaped, r)
	}
	return reaped, errors.Join(errs...)
}

// Reap removes all objects of a run, and returns the objects that it removed. It ignores objects
// that are already gone, and goes on after an object that cannot be removed.
func (e *Engine) Reap(ctx context.Context, run string) ([]Item, error) {
	e.emptyNetwork(ctx, runName(run))
	return e.reap(ctx, run, func(labelledItem) bool { return false })
}

// reap removes the objects of a run whose network is empty, except those for which skip is true.
func (e *Engine) reap(ctx context.Context, run string, skip func(labelledItem) bool,
) ([]Item, error) {
	if run == "" {
		return nil, errors.New("reap: no run was specified")
	}
	items, err := e.list(ctx, run)
	if err != nil {
		return nil, err
	}
	var removed []Item
	var firstErr error // later errors mostly follow from it
	for _, group := range removalOrder(slices.DeleteFunc(items, skip)) {
		done, err := e.removeAll(ctx, group)
		removed, firstErr = append(removed, done...), cmp.Or(firstErr, err)
	}
	if firstErr != nil {
		return removed, fmt.Errorf("reap run %s: %w", run, firstErr)
	}
	return removed, nil
}

// removalOrder sorts items into groups in the order in which they must be removed: the items of
// each group may use items of later groups. Podman does not remove an agent while a node or
// another service still shares its namespaces.
func removalOrder(items []labelledItem) [4][]labelledItem {
	var groups [4][]labelledItem
	for _, item := range items {
		i := 0
		switch {
		case item.Kind == "volume":
			i = 3
		case item.Kind == "network":
			i = 2
		case item.labels[LabelRole] != "node" && item.labels[LabelRole] != "service":
			i = 1
		}
		groups[i] = append(groups[i], item)
	}
	return groups
}

// removeAll removes the items concurrently.
func (e *Engine) removeAll(ctx context.Context, items []labelledItem) ([]Item, error) {
	var mu sync.Mutex // guards removed and errs
	var removed []Item
	var errs []error
	var wg sync.WaitGroup
	for _, item := range items {
		wg.Go(func() {
			err := e.remove(ctx, item.Item)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				errs = append(errs, fmt.Errorf("remove %s: %w", item.Item, err))
				return
			}
			removed = append(removed, item.Item)
		})
	}
	wg.Wait()
	return removed, errors.Join(errs...)
}

func (e *Engine) remove(ctx context.Context, i Item) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var err error
	switch i.Kind {
	case "container":
		err = e.removeContainer(ctx, i.id)
	case "network":
		if err = e.cli.NetworkRemove(ctx, i.id); errdefs.IsPermissionDenied(err) {
			err = fmt.Errorf("%w; if it has no containers, restart the engine", err)
		}
	case "volume":
		err = e.cli.VolumeRemove(ctx, i.id, true)
	case "image":
		_, err = e.cli.ImageRemove(ctx, i.id, image.RemoveOptions{PruneChildren: true})
	}
	return ignoreGone(err)
}

// removeContainer kills and removes a container. If another removal is already in progress, it
// waits for that: the container's network cannot be removed before.
func (e *Engine) removeContainer(ctx context.Context, id string) error {
	err := e.cli.ContainerRemove(ctx, id, container.RemoveOptions{Force: true, RemoveVolumes: true})
	if !errdefs.IsConflict(err) {
		return err
	}
	gone, failed := e.cli.ContainerWait(ctx, id, container.WaitConditionRemoved)
	select {
	case <-gone:
		return nil
	case err := <-failed:
		return err
	}
}

func ignoreGone(err error) error {
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}

// labelledItem is an item with its labels.
type labelledItem struct {
	Item
	labels map[string]string
	// isRunning says that it is a container that runs or is about to be started.
	isRunning bool
}

// endsWithHarness reports whether the item is a container that ends with the run's harness.
func (l labelledItem) endsWithHarness() bool {
	return l.labels[LabelRole] == roleReaper || l.labels[LabelRole] == roleDriver
}

// maxStartDelay is the longest time between the creation and the start of a container.
const maxStartDelay = 2 * callTimeout

// isOurs reports whether raftcheck created a container that has the label of a run. It checks the
// name, because the label is no proof: if a user commits a node's container as an image, containers
// of that image inherit the label.
func isOurs(c container.Summary) bool {
	run := c.Labels[LabelRun]
	return run == doctorRun || slices.ContainsFunc(c.Names, func(name string) bool {
		return strings.HasPrefix(name, "/"+runName(run)+"-")
	})
}

// doctorRun is the run ID in the labels of probe containers, such as those of `raftcheck doctor`.
// raftcheck does not name these containers.
const doctorRun = "doctor"

// runName returns the name of a run's network, with which the names of its other objects begin. It
// is short, since the engine responds to a reverse lookup with CONTAINER.NETWORK, and not at all if
// either name exceeds the 63 bytes of a DNS label.
func runName(run string) string {
	return fmt.Sprintf("raftcheck-%.6x", sha256.Sum256([]byte(run)))
}

// list returns the objects of a run, or of all runs if run is empty.
func (e *Engine) list(ctx context.Context, run string) ([]labelledItem, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var items []labelledItem
	containers, err := e.cli.ContainerList(ctx, container.ListOptions{All: true,
		Filters: withLabel(LabelRun, run)})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", err)
	}
	for _, c := range containers {
		if !isOurs(c) {
			continue
		}
		name := c.ID[:12]
		if len(c.Names) > 0 {
			name = c.Names[0][1:] // they begin with a slash
		}
		isStarting := c.State == container.StateCreated &&
			time.Since(time.Unix(c.Created, 0)) < maxStartDelay
		isRunning := c.State == container.StateRunning || c.State == container.StatePaused || isStarting
		items = append(items, labelledItem{Item{"container", name, c.ID}, c.Labels, isRunning})
	}
	networks, err := e.cli.NetworkList(ctx, network.ListOptions{Filters: withLabel(LabelRun, run)})
	if err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	for _, n := range networks {
		items = append(items, labelledItem{Item: Item{"network", n.Name, n.ID}, labels: n.Labels})
	}
	volumes, err := e.cli.VolumeList(ctx, volume.ListOptions{Filters: withLabel(LabelRun, run)})
	if err != nil {
		return nil, fmt.Errorf("list volumes: %w", err)
	}
	for _, v := range volumes.Volumes {
		items = append(items, labelledItem{Item: Item{"volume", v.Name, v.Name}, labels: v.Labels})
	}
	return items, nil
}

// RemoveImages removes the images that raftcheck has built and that no container uses. It keeps
// images that users have built from them.
func (e *Engine) RemoveImages(ctx context.Context) ([]Item, error) {
	images, err := e.cli.ImageList(ctx, image.ListOptions{Filters: withLabel(LabelOurs, "true")})
	if err != nil {
		return nil, fmt.Errorf("list images: %w", err)
	}
	var removed []Item
	for _, i := range images {
		for _, tag := range ownTags(i.RepoTags) {
			item := Item{"image", tag, tag}
			switch err := e.remove(ctx, item); {
			case errdefs.IsConflict(err): // in use
			case err != nil:
				return removed, fmt.Errorf("remove %s: %w", item, err)
			default:
				removed = append(removed, item)
			}
		}
	}
	return removed, nil
}
