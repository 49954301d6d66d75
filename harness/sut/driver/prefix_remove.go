package driver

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
)

// What a run may have created in a store. These types are the keys of [System.created].
type (
	createdKey     string // without the prefix
	createdObject  string // of one of the [wholeOperations], such as a queue
	createdSession string
)

const (
	// requestRemovers and programRemovers are the numbers of clients that remove data concurrently.
	requestRemovers, programRemovers = 32, 4
	// removeTimeout limits an attempt at one node. It leaves time for a client program to start, and
	// for a SQL server to end an idle transaction.
	removeTimeout = 10 * time.Second
	removePause   = 20 * time.Millisecond
)

// removeData is [attached.Cluster.RemoveData]. It deletes the keys that clients have tried to
// write, and never a key that the store has listed. Leases expire by themselves.
func (s *System) removeData(ctx context.Context) error {
	if s.spec.sql() != nil {
		return s.dropTable(ctx)
	}
	var all []any
	for item := range s.created.Range {
		all = append(all, item)
	}
	errs := make([]error, requestRemovers)
	if s.spec.Program != nil {
		errs = errs[:programRemovers]
	}
	var wg sync.WaitGroup
	for i, share := range slices.Collect(slices.Chunk(all, len(all)/len(errs)+1)) {
		wg.Go(func() { errs[i] = s.removeAll(ctx, share) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (s *System) dropTable(ctx context.Context) error {
	if !s.db.table.MayExist() {
		return nil
	}
	return s.atAnyNode(ctx, s.servingNodes(), func(ctx context.Context, n sut.Node) error {
		config, err := s.sqlConfig(n)
		if err != nil {
			return err
		}
		return s.db.table.Drop(ctx, config, s.ownTable())
	})
}

// removeAll removes keys of [System.created], one after the other.
func (s *System) removeAll(ctx context.Context, items []any) (left error) {
	nodes, clients := s.servingNodes(), map[sut.Node]*client{}
	for _, n := range nodes {
		if clients[n] = s.requestClient(n); s.spec.Program != nil {
			clients[n] = s.programClient(s.privateProgram(n))
		}
		defer clients[n].Close()
	}
	for _, item := range items {
		if id, ok := item.(createdSession); ok {
			closeSession(ctx, clients, string(id))
			continue
		}
		if !s.spec.has("delete") {
			left = errors.New(`the system file does not have the operation "delete"`)
			continue
		}
		var existed bool
		err := s.atAnyNode(ctx, nodes, func(ctx context.Context, n sut.Node) (err error) {
			existed, err = clients[n].Delete(ctx, fmt.Sprint(item))
			if err != nil && n.ID == s.spec.Attach.balancer() {
				_ = clients[n].Close() // the next connection may reach the leader
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("delete %s%s: %w", s.prefix, item, err)
		}
		if _, isObject := item.(createdObject); isObject && !existed {
			left = errors.New(`"delete" does not find the objects of the store's own workloads`)
		}
	}
	return left
}

// closeSession tries each node only once, since an error may mean that the session has expired.
func closeSession(ctx context.Context, clients map[sut.Node]*client, id string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, c := range clients {
		_, _, err := c.invoke(ctx, "close_session", question{arguments: arguments{Session: id}})
		if err == nil {
			return
		}
	}
}

// servingNodes returns the nodes that serve clients. The caller owns the slice.
func (s *System) servingNodes() []sut.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n sut.Node) bool {
		return !s.spec.kindOf(s.nodeOf(n, s.nodes)).serves()
	})
}

// atAnyNode calls do for one node after the other until it succeeds, and moves that node to the
// front. It gives up once the cluster has had the time to elect a leader.
func (s *System) atAnyNode(
	ctx context.Context, nodes []sut.Node, do func(context.Context, sut.Node) error,
) error {
	err := errors.New("no node serves clients")
	end := time.Now().Add(removeTimeout + s.ElectionTimeout())
	_ = wait.Until(ctx, removePause, func() bool { // err says more than the end of ctx
		for i, n := range nodes {
			attempt, cancel := context.WithTimeout(ctx, removeTimeout)
			err = do(attempt, n)
			cancel()
			if err == nil {
				nodes[0], nodes[i] = n, nodes[0]
				return true
			}
		}
		return time.Now().After(end)
	})
	return err
}
