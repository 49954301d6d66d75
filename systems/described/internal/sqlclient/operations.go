package sqlclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// Capabilities returns the capabilities of a [Client].
func Capabilities() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleText, sut.AbleDelete, sut.AbleAppend, sut.AbleIncrement,
		sut.AbleRange, sut.AbleTxn, sut.AbleTxnFail}
}

// Offers implements [sut.Selective].
func (*Client) Offers(a sut.Ability) bool { return slices.Contains(Capabilities(), a) }

// read returns the value that a query finds for a key.
func (c *Client) read(ctx context.Context, query, key string) (v sut.Value, err error) {
	r, err := c.run(ctx, connection.query, query, key)
	switch {
	case err != nil:
		return sut.Value{}, err
	case len(r.Rows) == 0:
	case len(r.Rows) > 1 || len(r.Columns) != 1:
		return sut.Value{}, sut.Unreadable(fmt.Errorf("the key %s has the rows %.300s", key, r))
	default:
		v = sut.Value{Data: r.Rows[0][0], Present: true}
	}
	c.checkRead(key, v)
	return v, nil
}

// execWrite calls [Client.write] in a transaction of its own.
func (c *Client) execWrite(
	ctx context.Context, operation string, step sut.Step, statement string, args ...string,
) (matched bool, err error) {
	err = c.transact(ctx, operation, false, func() (err error) {
		matched, err = c.write(ctx, step, statement, args...)
		return err
	})
	if err == nil {
		// A transaction that changes nothing is not replicated, so its result may be stale. Record it as
		// a read, so that checkers demand no more of it than of other reads.
		exchange.RecordOrigin(ctx, exchange.Origin{Read: !matched})
	}
	return matched, err
}

// Get implements [sut.KV].
func (c *Client) Get(ctx context.Context, key string) (v sut.Value, err error) {
	err = c.transact(ctx, "get", true, func() (err error) {
		v, err = c.read(ctx, c.config.Dialect.get, key)
		return err
	})
	return v, err
}

// Put implements [sut.KV].
func (c *Client) Put(ctx context.Context, key, value string) error {
	step := sut.Step{Do: sut.StepPut, Key: key, Value: value}
	_, err := c.execWrite(ctx, "put", step, c.config.Dialect.put, key, value)
	return err
}

// CAS implements [sut.KV].
func (c *Client) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	step := sut.Step{Do: sut.StepPut, Key: key, Value: new}
	swapped, err := c.execWrite(ctx, "cas", step, c.config.Dialect.swap, new, key, old)
	return sut.CASResult{Swapped: swapped}, err
}

// Delete implements [sut.Deleter].
func (c *Client) Delete(ctx context.Context, key string) (bool, error) {
	step := sut.Step{Do: sut.StepDelete, Key: key}
	return c.execWrite(ctx, "delete", step, c.config.Dialect.delete, key)
}

// Append implements [sut.Appender].
func (c *Client) Append(ctx context.Context, key, text string) error {
	step := sut.Step{Do: sut.StepAppend, Key: key, Value: text}
	_, err := c.execWrite(ctx, "append", step, c.config.Dialect.append, key, text)
	return err
}

// Increment implements [sut.Incrementer].
func (c *Client) Increment(ctx context.Context, key string, delta int64) (n int64, err error) {
	d := c.config.Dialect
	err = c.transact(ctx, "increment", false, func() error {
		step := sut.Step{Do: sut.StepIncrement, Key: key}
		_, err := c.write(ctx, step, d.increment, key, strconv.FormatInt(delta, 10))
		if err != nil {
			return err
		}
		v, err := c.read(ctx, d.get, key)
		if err != nil || c.missed != nil {
			return err
		}
		n, err = strconv.ParseInt(v.Data, 10, 64)
		return sut.Unreadable(err)
	})
	return n, err
}

// Range implements [sut.Ranger]. It does not depend on the collation of the table.
func (c *Client) Range(ctx context.Context, prefix string) (items []sut.Item, err error) {
	pattern := strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace(prefix) + "%"
	err = c.transact(ctx, "range", true, func() error {
		r, err := c.run(ctx, connection.query, c.config.Dialect.list, pattern)
		for _, row := range r.Rows {
			if len(row) != 2 {
				return sut.Unreadable(fmt.Errorf("want a key and a value, got %.100q", row))
			}
			items = append(items, sut.Item{Key: row[0], Value: sut.Value{Data: row[1], Present: true}})
		}
		return err
	})
	slices.SortFunc(items, func(a, b sut.Item) int { return strings.Compare(a.Key, b.Key) })
	return items, err
}

// Txn implements [sut.Transactor], with one statement for each condition and each step.
func (c *Client) Txn(ctx context.Context, t sut.Txn) (res sut.TxnResult, err error) {
	isWrite := func(s sut.Step) bool { return s.Do != sut.StepGet }
	onlyReads := len(t.If) == 0 && !slices.ContainsFunc(t.Then, isWrite)
	err = c.transact(ctx, "txn", onlyReads, func() (err error) {
		absent := map[string]bool{}
		if res.Succeeded, err = c.conditionsHold(ctx, t.If, absent); err != nil {
			return err
		}
		steps := t.Else
		if res.Succeeded {
			steps = t.Then
		}
		res.Values = make([]sut.Value, len(steps))
		for i, s := range steps {
			if res.Values[i], err = c.runStep(ctx, s, absent); err != nil {
				return err
			}
		}
		return nil
	})
	return res, err
}

// conditionsHold reports whether all conditions hold, and adds the keys that it does not find to
// absent. It locks rows only if the isolation level allows lost updates, since locks would hide a
// bug in the isolation.
func (c *Client) conditionsHold(
	ctx context.Context, conditions []sut.Condition, absent map[string]bool,
) (bool, error) {
	query := c.config.Dialect.get
	if c.config.Promise() == txn.ReadCommitted {
		query += forUpdate
	}
	for _, want := range conditions {
		if want.Version != nil {
			return false, sut.Own(errors.New("rows have no versions"))
		}
		v, err := c.read(ctx, query, want.Key)
		if err != nil {
			return false, err
		}
		absent[want.Key] = !v.Present
		presenceDiffers := want.Exists != nil && *want.Exists != v.Present
		valueDiffers := want.Value != nil && (!v.Present || *want.Value != v.Data)
		if presenceDiffers || valueDiffers {
			return false, nil
		}
	}
	return true, nil
}

// runStep carries out a step of a transaction. The first write to a key that a condition found
// absent is an INSERT, which fails if the key has been created since: an absent row cannot be
// locked.
func (c *Client) runStep(
	ctx context.Context, s sut.Step, absent map[string]bool,
) (sut.Value, error) {
	d := c.config.Dialect
	var statement string
	args := []string{s.Key, s.Value}
	switch {
	case s.Do == sut.StepGet:
		return c.read(ctx, d.get, s.Key)
	case s.Do == sut.StepDelete:
		statement, args = d.delete, args[:1]
	case s.Do == sut.StepIncrement:
		return sut.Value{}, sut.Own(fmt.Errorf("step %s: %w", s.Do, errors.ErrUnsupported))
	case s.Do == sut.StepFail || absent[s.Key]:
		// The key of a StepFail exists already, so the INSERT fails as that step requires.
		statement = d.insert
	case s.Do == sut.StepAppend:
		statement = d.append
	default:
		statement = d.put
	}
	delete(absent, s.Key)
	_, err := c.write(ctx, s, statement, args...)
	return sut.Value{}, err
}
