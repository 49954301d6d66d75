package driver

import (
	"context"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// sqlState is the state that all SQL clients of a cluster share.
type sqlState struct {
	config sqlclient.Config // Node and Endpoint are unset; see configFor
	table  sqlclient.Table

	// The connections that ask for the status stay open, because PostgreSQL starts a process for
	// every new connection.
	statusClients  idleConns[*sqlclient.Client]
	statusRequests idleConns[*requestConn] // for a statement under "status"
}

// configFor returns the configuration of a client of an endpoint of n.
func (db *sqlState) configFor(n tmpl.Node, endpoint transport.Endpoint) sqlclient.Config {
	c := db.config
	c.Node, c.Endpoint = n.ID, endpoint
	return c
}

// sqlConfig returns the configuration of a client of n.
func (s *System) sqlConfig(n sut.Node) (sqlclient.Config, error) {
	c := s.requestConn(n)
	endpoint, err := c.endpoint(&sysfile.OpSpec{}, c.nodeData.Node)
	if err != nil {
		return sqlclient.Config{}, renderError(err)
	}
	return s.db.configFor(c.nodeData.Node, endpoint), nil
}

// sqlConfigs returns the configurations of all nodes that serve clients.
func (s *System) sqlConfigs() (all []sqlclient.Config) {
	for _, n := range s.servingNodes() {
		if config, err := s.sqlConfig(n); err == nil { // the status of n reports the error
			all = append(all, config)
		}
	}
	return all
}

// writable reports whether a SQL node accepts writes. It returns an error unless the node can read
// the table.
func (s *System) writable(ctx context.Context, n sut.Node) (bool, error) {
	config, err := s.sqlConfig(n)
	if err != nil {
		return false, err
	}
	if err := s.db.table.Ensure(ctx, config, s.sqlConfigs); err != nil {
		return false, err
	}
	c := s.db.statusClients.take(n, func() *sqlclient.Client { return sqlclient.New(config) })
	defer s.db.statusClients.put(n, c)
	return c.Status(ctx)
}

// idleConns keeps one unused connection for each node.
type idleConns[C sut.Conn] struct{ byNode sync.Map }

// take removes and returns the connection of n, or else creates a connection.
func (i *idleConns[C]) take(n sut.Node, create func() C) C {
	if c, ok := i.byNode.LoadAndDelete(n); ok {
		return c.(C)
	}
	return create()
}

func (i *idleConns[C]) put(n sut.Node, c C) {
	if surplus, ok := i.byNode.Swap(n, c); ok {
		_ = surplus.(C).Close()
	}
}

func (i *idleConns[C]) closeAll() {
	for n := range i.byNode.Range {
		if c, ok := i.byNode.LoadAndDelete(n); ok {
			_ = c.(C).Close()
		}
	}
}
