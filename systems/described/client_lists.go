package described

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Range implements [sut.Ranger] with a single request.
func (c *client) Range(ctx context.Context, prefix string) ([]sut.Item, error) {
	items, more, err := c.list(ctx, "range", tmpl.PrefixArguments(prefix))
	if err == nil && more != nil && *more {
		return nil, errors.New("the answer to range is incomplete: ask for more keys")
	}
	return items, err
}

// Pages implements [sut.Pager]. Unless the responses say whether more keys follow, an empty page is
// the last page.
func (c *client) Pages(ctx context.Context, prefix string, pageSize int) (all []sut.Item, _ error) {
	args := tmpl.PrefixArguments(prefix)
	args.Start, args.Limit = prefix, pageSize
	for {
		items, more, err := c.list(ctx, "page", args)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
		isLastPage := more != nil && !*more || more == nil && len(items) == 0
		if isLastPage {
			return all, nil
		}
		if len(items) == 0 || items[len(items)-1].Key < args.Start {
			return nil, sut.Unreadable(fmt.Errorf("the page from %q has no key from there on", args.Start))
		}
		args.Start = items[len(items)-1].Key + "\x00"
	}
}

// list sends the operation "range" or "page", and returns the items of the response. more is nil if
// the response does not say whether more keys follow.
func (c *client) list(
	ctx context.Context, name string, args tmpl.Arguments,
) (all []sut.Item, more *bool, _ error) {
	o, _, err := c.invoke(ctx, name, tmpl.RequestData{Arguments: args})
	if err != nil {
		return nil, nil, err
	}
	if o.has("more") {
		follows, err := parseResult(o, "more", strconv.ParseBool)
		if err != nil {
			return nil, nil, err
		}
		more = &follows
	}
	items, err := o.items()
	all = make([]sut.Item, len(items))
	for i := 0; err == nil && i < len(items); i++ {
		if all[i].Key, err = items[i].result("key"); err == nil {
			all[i].Value, err = c.value(items[i], false)
		}
	}
	return all, more, err
}

const (
	// eventPollInterval is the time between two requests for the events of a watch.
	eventPollInterval = 20 * time.Millisecond
	// watchGrace is how long a program may take, after a watch is over, to hand over the last events
	// and to end the watch.
	watchGrace = 200 * time.Millisecond
)

// Watch implements [sut.Watcher]. The client program buffers the events and Watch polls for them,
// because the protocol allows only one reply to each request.
func (c *client) Watch(
	ctx context.Context, prefix string, after uint64, ready func(), each func(sut.Event),
) error {
	graceCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(watchGrace, cancel) })()
	args := tmpl.PrefixArguments(prefix)
	args.Version = after
	if _, _, err := c.invoke(ctx, "watch", tmpl.RequestData{Arguments: args}); err != nil {
		return err
	}
	ready()
	// An error does not matter: the next watch replaces this watch.
	defer func() { _, _, _ = c.invoke(graceCtx, "unwatch", tmpl.RequestData{}) }()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(eventPollInterval):
		}
		if err := c.pollEvents(graceCtx, each); err != nil {
			return err
		}
	}
	return nil
}

// pollEvents calls each for the events that the program has received since the last call.
func (c *client) pollEvents(ctx context.Context, each func(sut.Event)) error {
	o, _, err := c.invoke(ctx, "events", tmpl.RequestData{})
	if err != nil {
		return err
	}
	items, err := o.items()
	if err != nil {
		return err
	}
	for _, item := range items {
		var e sut.Event
		var errs [3]error
		e.Key, errs[0] = item.result("key")
		e.Value, errs[1] = c.valueIfFound(item)
		e.Version, errs[2] = c.version(item)
		if err := errors.Join(errs[:]...); err != nil {
			return err
		}
		each(e)
	}
	return nil
}
