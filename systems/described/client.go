package described

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// client is the [sut.Conn] of a system file with requests or a client program. It passes each
// operation to a [caller], and converts the [outcome] to the result types of package sut.
//
// A view is a copy of a client that shares the connection and sends one retryable request; see
// [client.Once].
type client struct {
	caller
	spec         *sysfile.Spec
	scope        *scope
	capabilities []sut.Ability

	sessions *sessions // shared with views
	// requestID identifies the request of a view. It is zero in other clients.
	requestID requestID
	// firstOrigin records where the first response to a view's request came from. It is nil until that
	// response arrives.
	firstOrigin *exchange.Origin
}

// caller sends operations to a node, as the file's requests or through a client program.
type caller interface {
	sut.Conn
	sut.Doer
	// Leader returns the leader that the node named when it refused the latest request, or "". Clients
	// use it to find the node that serves them.
	Leader() sut.NodeID
	call(ctx context.Context, op sysfile.Operation, req tmpl.RequestData) (outcome, error)
	callAPI(ctx context.Context, call apiCall) (apiResponse, error)
}

// outcome is the response to an operation, or an element of a list in that response.
type outcome interface {
	// positive reports whether the key was found, the condition held, and so on.
	positive() (bool, error)
	// has reports whether the named result is available: the file has a template for it, or the
	// program's reply has the field.
	has(name string) bool
	// result returns the named result, such as "value" or "version", as text.
	result(name string) (string, error)
	// items returns the elements of the list in the response.
	items() ([]outcome, error)
}

func newClient(sc *scope, via caller) *client {
	c := &client{caller: via, spec: sc.spec, scope: sc, capabilities: sc.abilities(),
		sessions: &sessions{}}
	if sc.prefix != "" {
		c.caller = prefixCaller{via, sc, c.capabilities}
	}
	return c
}

// Offers implements [sut.Selective].
func (c *client) Offers(a sut.Ability) bool { return slices.Contains(c.capabilities, a) }

// invoke carries out an operation, and returns its outcome and whether the outcome is positive.
func (c *client) invoke(
	ctx context.Context, name string, req tmpl.RequestData,
) (outcome, bool, error) {
	op, ok := c.spec.Client.Operations[name]
	if !ok {
		return nil, false, sut.Failed(fmt.Errorf("the system %s has no %s: %w", c.spec.Name, name,
			errors.ErrUnsupported))
	}
	if id := c.requestID; id.seq > 0 {
		req.Session, req.Seq, req.Ack = id.session, id.seq, id.ack
	}
	// A write may consist of a read followed by the actual write. If the first attempt ended after
	// the read, the store never saw the write. The store would treat a retry as a new request, so do
	// not send it.
	if c.firstOrigin != nil && c.firstOrigin.Read {
		return nil, false, sut.Failed(errors.New("a change that was never sent cannot be repeated"))
	}
	ctx, err := c.scope.withGroupOf(ctx, cmp.Or(req.Key, req.Prefix))
	if err != nil {
		return nil, false, err
	}
	attempt, origin := exchange.WithOrigin(ctx, "")
	o, err := c.call(attempt, op, req)
	exchange.RecordRedirects(ctx, origin.Redirects...)
	if err != nil {
		return nil, false, err
	}
	if c.firstOrigin == nil { // the history records only the first response to a request
		exchange.RecordOrigin(ctx, *origin)
		if c.requestID.seq > 0 {
			c.firstOrigin = origin
		}
	}
	positive, err := o.positive()
	return o, positive, err
}

// parseResult returns a result of an outcome, converted by parse.
func parseResult[T any](o outcome, name string, parse func(string) (T, error)) (v T, _ error) {
	s, err := o.result(name)
	if err != nil {
		return v, err
	}
	if v, err = parse(s); err != nil {
		return v, sut.Unreadable(fmt.Errorf("the answer has %.100q as its %s", s, name))
	}
	return v, nil
}

func parseInt(s string) (int64, error)   { return strconv.ParseInt(s, 10, 64) }
func parseUint(s string) (uint64, error) { return strconv.ParseUint(s, 10, 64) }

// parseID accepts any ID of a lease or a session, except an empty ID.
func parseID(s string) (string, error) {
	if s == "" {
		return "", tmpl.ErrMissing
	}
	return s, nil
}

// version returns the version in an outcome, or zero if the system has no versions.
func (c *client) version(o outcome) (uint64, error) {
	if !c.spec.Supports(sysfile.FeatureVersions) {
		return 0, nil
	}
	return parseResult(o, "version", parseUint)
}

// value returns the value of a key that was found. Unless needsVersion is set, the outcome may lack
// a version.
func (c *client) value(o outcome, needsVersion bool) (v sut.Value, err error) {
	v.Data, err = o.result("value")
	if err == nil && (needsVersion || o.has("version")) {
		v.Version, err = c.version(o)
	}
	v.Present = err == nil
	return v, err
}

func (c *client) read(ctx context.Context, name string, req tmpl.RequestData) (sut.Value, error) {
	o, found, err := c.invoke(ctx, name, req)
	if err != nil || !found {
		return sut.Value{}, err
	}
	return c.value(o, true)
}

// Get implements [sut.KV].
func (c *client) Get(ctx context.Context, key string) (sut.Value, error) {
	return c.read(ctx, "get", tmpl.RequestData{Key: key})
}

// GetStale implements [sut.StaleReader].
func (c *client) GetStale(ctx context.Context, key string) (sut.Value, error) {
	return c.read(ctx, "get_stale", tmpl.RequestData{Key: key})
}

// GetAt implements [sut.OldReader].
func (c *client) GetAt(ctx context.Context, key string, version uint64) (sut.Value, error) {
	return c.read(ctx, "get_at", tmpl.RequestData{Key: key,
		Arguments: tmpl.Arguments{Version: version}})
}

// Put implements [sut.KV].
func (c *client) Put(ctx context.Context, key, value string) error {
	_, _, err := c.invoke(ctx, "put", tmpl.RequestData{Key: key, Value: value})
	return err
}

// PutVersioned implements [sut.VersionedWriter].
func (c *client) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	o, _, err := c.invoke(ctx, "put", tmpl.RequestData{Key: key, Value: value})
	if err != nil {
		return 0, err
	}
	return c.version(o)
}

// CAS implements [sut.KV].
func (c *client) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	res, _, err := c.CASVersioned(ctx, key, old, new)
	return res, err
}

// CASVersioned implements [sut.VersionedWriter].
func (c *client) CASVersioned(
	ctx context.Context, key, old, new string,
) (sut.CASResult, uint64, error) {
	o, swapped, err := c.invoke(ctx, "cas", tmpl.RequestData{Key: key, Old: old, New: new})
	switch {
	case err != nil:
		return sut.CASResult{}, 0, err
	case swapped:
		version, err := c.version(o)
		return sut.CASResult{Swapped: true}, version, err
	case o == absentKey{}:
		return sut.CASResult{Found: &sut.Value{}}, 0, nil
	case !o.has("value"):
		return sut.CASResult{}, 0, nil
	}
	found, err := c.value(o, false)
	return sut.CASResult{Found: &found}, 0, err
}

// absentKey is the outcome of an operation that found no key.
type absentKey struct{}

func (absentKey) positive() (bool, error)       { return false, nil }
func (absentKey) has(string) bool               { return false }
func (absentKey) result(string) (string, error) { return "", tmpl.ErrMissing }
func (absentKey) items() ([]outcome, error)     { return nil, nil }

// Delete implements [sut.Deleter].
func (c *client) Delete(ctx context.Context, key string) (bool, error) {
	_, existed, err := c.invoke(ctx, "delete", tmpl.RequestData{Key: key})
	return existed, err
}

// DeletesBlindly reports whether Delete cannot tell if the key existed, and always returns true.
func (c *client) DeletesBlindly() bool { return c.spec.DeletesBlindly() }

// DeleteVersioned implements [sut.VersionedDeleter].
func (c *client) DeleteVersioned(ctx context.Context, key string) (uint64, error) {
	o, existed, err := c.invoke(ctx, "delete", tmpl.RequestData{Key: key})
	if err != nil || !existed {
		return 0, err
	}
	return c.version(o)
}

// Append implements [sut.Appender].
func (c *client) Append(ctx context.Context, key, text string) error {
	_, _, err := c.invoke(ctx, "append", tmpl.RequestData{Key: key, Value: text})
	return err
}

// Increment implements [sut.Incrementer].
func (c *client) Increment(ctx context.Context, key string, delta int64) (int64, error) {
	o, _, err := c.invoke(ctx, "increment",
		tmpl.RequestData{Key: key, Arguments: tmpl.Arguments{Delta: delta}})
	if err != nil {
		return 0, err
	}
	return parseResult(o, "value", parseInt)
}

// PutGuarded implements [sut.Guarder].
func (c *client) PutGuarded(ctx context.Context, prefix, key, value string) (bool, error) {
	_, applied, err := c.invoke(ctx, "put_guarded",
		tmpl.RequestData{Key: key, Value: value, Arguments: tmpl.PrefixArguments(prefix)})
	return applied, err
}

// Txn implements [sut.Transactor].
func (c *client) Txn(ctx context.Context, t sut.Txn) (sut.TxnResult, error) {
	name, args := "txn", tmpl.Arguments{Txn: tmpl.TxnOf(t)}
	if !c.Offers(sut.AbleTxn) && len(t.If) == 0 {
		name, args = "plain_txn", tmpl.Arguments{Steps: tmpl.StepsOf(t.Then)}
	}
	o, succeeded, err := c.invoke(ctx, name, tmpl.RequestData{Arguments: args})
	if err != nil {
		return sut.TxnResult{}, err
	}
	steps := t.Else
	if succeeded {
		steps = t.Then
	}
	res := sut.TxnResult{Succeeded: succeeded, Values: make([]sut.Value, len(steps))}
	if !slices.ContainsFunc(steps, func(s sut.Step) bool { return s.Do == sut.StepGet }) {
		return res, nil
	}
	items, err := o.items()
	if err == nil && len(items) != len(steps) {
		err = sut.Unreadable(fmt.Errorf("%d steps were answered with %d items", len(steps), len(items)))
	}
	for i := 0; err == nil && i < len(steps); i++ {
		if steps[i].Do == sut.StepGet {
			res.Values[i], err = c.valueIfFound(items[i])
		}
	}
	return res, err
}

func (c *client) valueIfFound(item outcome) (sut.Value, error) {
	if found, err := item.positive(); err != nil || !found {
		return sut.Value{}, err
	}
	return c.value(item, false)
}

// Grant implements [sut.Leaser].
func (c *client) Grant(
	ctx context.Context, key string, ttl time.Duration,
) (string, time.Duration, error) {
	o, _, err := c.invoke(ctx, "grant", tmpl.RequestData{Key: key, Arguments: tmpl.TTLArguments(ttl)})
	if err != nil {
		return "", 0, err
	}
	g, err := grantOf(o)
	return g.ID, time.Duration(g.Millis) * time.Millisecond, err
}

// grant is the argument and the response of a grant in the workload "lease".
type grant struct {
	ID     string `json:"id"`
	Millis int64  `json:"ttl_ms"`
}

func grantOf(o outcome) (g grant, err error) {
	if g.ID, err = parseResult(o, "lease", parseID); err == nil {
		g.Millis, err = parseResult(o, "ttl_ms", parseInt)
	}
	return g, err
}

// Renew implements [sut.Leaser].
func (c *client) Renew(ctx context.Context, id string) (bool, error) {
	_, existed, err := c.invoke(ctx, "renew", tmpl.RequestData{Arguments: tmpl.Arguments{Lease: id}})
	return existed, err
}

// Revoke implements [sut.Leaser].
func (c *client) Revoke(ctx context.Context, id string) (bool, error) {
	_, existed, err := c.invoke(ctx, "revoke", tmpl.RequestData{Arguments: tmpl.Arguments{Lease: id}})
	return existed, err
}
