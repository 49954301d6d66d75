package sqlclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Status reports whether the node accepts writes. It returns an error unless the node can read the
// table.
func (c *Client) Status(ctx context.Context) (writable bool, err error) {
	if err := c.start(ctx, "status"); err != nil {
		return false, err
	}
	if _, err := c.run(ctx, connection.query, c.config.Dialect.get, "ready"); err != nil {
		return false, err
	}
	return c.writable(ctx)
}

// Table creates the table of a cluster, and in MySQL also the database. It does so only once: a
// table that is missing later was lost by the store. The zero value is ready for concurrent use.
type Table struct {
	// These are set before a CREATE is sent, since it may take effect without a response.
	sentCreate, ownsDatabase atomic.Bool
	// hasOwnUser is set by [Table.createOwnUser].
	hasOwnUser atomic.Bool

	mu      sync.Mutex // guards the fields below
	created bool
	attempt *attempt // set from the start of an attempt until finish records its result
}

// attempt is an attempt to create the table. Its other fields are set when done is closed.
type attempt struct {
	done      chan struct{}
	exchanges []exchange.Exchange
	err       error
}

// createTimeout limits an attempt to create the table.
const createTimeout = time.Minute

// Ensure returns nil once the table has been created, and tries to create it if the node accepts
// writes. That attempt outlives ctx, since a distributed database may need more time than a status
// request has. In a running cluster, it first looks for hazards on nodes, and may return a
// [RefusalError].
func (t *Table) Ensure(ctx context.Context, config Config, nodes func() []Config) error {
	t.mu.Lock()
	created, a := t.created, t.attempt
	t.mu.Unlock()
	if created {
		return nil
	}
	if a == nil {
		c := New(config.ForSetup())
		if err := c.startOnPrimary(ctx, "table"); err != nil {
			_ = c.Close()
			return err
		}
		if a = t.begin(); a == nil { // another node was faster
			_ = c.Close()
			return errCreating
		}
		go a.run(context.WithoutCancel(ctx), func(ctx context.Context) error {
			defer c.Close()
			return t.create(ctx, c, config, nodes())
		})
	}
	select {
	case <-ctx.Done():
		return errCreating
	case <-a.done:
		t.finish(a, exchange.Observer(ctx))
		return a.err
	}
}

var errCreating = errors.New("the table is being created")

// begin returns a new attempt, or nil if no further attempt is needed.
func (t *Table) begin() *attempt {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.created || t.attempt != nil {
		return nil
	}
	t.attempt = &attempt{done: make(chan struct{})}
	return t.attempt
}

// finish records the result of an attempt, and passes its statements to observe. Only the first
// call for an attempt has an effect.
func (t *Table) finish(a *attempt, observe func(exchange.Exchange)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.attempt != a {
		return
	}
	t.attempt, t.created = nil, a.err == nil
	if observe != nil {
		for _, e := range a.exchanges {
			observe(e)
		}
	}
}

// run calls create, and records its statements and its result.
func (a *attempt) run(ctx context.Context, create func(context.Context) error) {
	defer close(a.done)
	ctx, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()
	ctx = exchange.WithObserver(ctx,
		func(e exchange.Exchange) { a.exchanges = append(a.exchanges, e) })
	a.err = create(ctx)
}

func (t *Table) create(ctx context.Context, c *Client, config Config, nodes []Config) error {
	if config.hasOtherUsers {
		if err := config.Dialect.checkHazards(ctx, c, nodes); err != nil {
			return err
		}
	}
	if config.Dialect.createsDatabase {
		if err := t.useDatabase(ctx, c, config.Database); err != nil {
			return withKeysToCheck(err, `"user" and "database"`)
		}
	}
	// The user comes first, so that a replica that has the table also has the user.
	if err := t.createOwnUser(ctx, c, config); err != nil {
		return err
	}
	t.sentCreate.Store(true)
	err := c.queryAll(ctx, config.Table)
	if slices.Equal(config.Table, []string{config.Dialect.Table}) {
		return withKeysToCheck(err, `"user" and "table"`)
	}
	if err != nil {
		return withKeysToCheck(err, `"table"`)
	}
	// The file has its own statements, so check that they created the right table. Check here, since
	// other connections may not see the new table yet. [Client.Status] reports any other error.
	if _, err := c.run(ctx, connection.query, config.Dialect.get, "ready"); lacksTableOrColumn(err) {
		return withKeysToCheck(sut.Hopeless(fmt.Errorf(
			`%w; "table" must create the table raftcheck with the columns k and v`, err)), `"table"`)
	}
	return nil
}
