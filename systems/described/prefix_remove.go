package described

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// These types name the things that a run may have created in a running cluster. They are the key
// types of [scope.created].
type (
	createdKey     string // without the prefix
	createdObject  string // the name of an object of a native workload, such as a queue
	createdSession string
)

const (
	// requestRemovers and programRemovers are the numbers of clients that remove data concurrently.
	requestRemovers, programRemovers = 32, 4
	// removeTimeout limits an attempt at one node. It leaves time for a client program to start, and
	// for a SQL server to end an idle transaction.
	removeTimeout       = 10 * time.Second
	removeRetryInterval = 20 * time.Millisecond
)

// removeCreated removes the data of the run, with several clients at a time. It deletes only keys
// that clients have tried to write, and never relies on a listing from the store. Leases expire by
// themselves.
func (s *scope) removeCreated(
	ctx context.Context, removers int, dial func(sut.Node) *client,
) error {
	var all []any
	for item := range s.created.Range {
		all = append(all, item)
	}
	errs := make([]error, removers)
	var wg sync.WaitGroup
	for i, chunk := range slices.Collect(slices.Chunk(all, len(all)/len(errs)+1)) {
		wg.Go(func() { errs[i] = s.removeAll(ctx, chunk, dial) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// removeAll removes items, which are keys of [scope.created], from the store. The error says why
// some of them may remain.
func (s *scope) removeAll(
	ctx context.Context, items []any, dial func(sut.Node) *client,
) (leftoverErr error) {
	nodes, clients := s.layout.servingNodes(), map[sut.Node]*client{}
	for _, n := range nodes {
		clients[n] = dial(n)
		defer clients[n].Close()
	}
	for _, item := range items {
		if id, ok := item.(createdSession); ok {
			closeSession(ctx, clients, string(id))
			continue
		}
		if _, ok := s.spec.Client.Operations["delete"]; !ok {
			leftoverErr = errors.New(`the system file does not have the operation "delete"`)
			continue
		}
		var existed bool
		err := s.tryNodes(ctx, nodes, func(ctx context.Context, n sut.Node) (err error) {
			existed, err = clients[n].Delete(ctx, fmt.Sprint(item))
			if err != nil && n.ID == s.spec.Attach.BalancerID() {
				_ = clients[n].Close() // the next connection may reach the leader
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("delete %s%s: %w", s.prefix, item, err)
		}
		if _, isObject := item.(createdObject); isObject && (!existed || s.spec.DeletesBlindly()) {
			leftoverErr = errors.New(`"delete" does not find the objects of the store's own workloads`)
		}
	}
	return leftoverErr
}

// closeSession closes a session through the first node that accepts the request. It tries each node
// only once, since an error may mean that the session has already expired.
func closeSession(ctx context.Context, clients map[sut.Node]*client, id string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, c := range clients {
		_, _, err := c.invoke(ctx, "close_session",
			tmpl.RequestData{Arguments: tmpl.Arguments{Session: id}})
		if err == nil {
			return
		}
	}
}

// tryNodes calls do for each node in turn until a call succeeds. It moves that node to the front
// of nodes, so that the next call tries it first. It gives up once the cluster has had time to
// elect a leader.
func (s *scope) tryNodes(
	ctx context.Context, nodes []sut.Node, do func(context.Context, sut.Node) error,
) error {
	err := errors.New("no node serves clients")
	deadline := time.Now().Add(removeTimeout + s.spec.ElectionTimeout)
	_ = wait.Until(ctx, removeRetryInterval, func() bool { // err is more useful than the error of ctx
		for i, n := range nodes {
			attempt, cancel := context.WithTimeout(ctx, removeTimeout)
			err = do(attempt, n)
			cancel()
			if err == nil {
				nodes[0], nodes[i] = n, nodes[0]
				return true
			}
		}
		return time.Now().After(deadline)
	})
	return err
}
