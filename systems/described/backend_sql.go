package described

import (
	"context"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// sqlBackend is the [backend] of a file with "postgres" or "mysql". Administrative operations, such
// as a leader transfer, still use the requests that the file describes.
type sqlBackend struct {
	*requestBackend
	table sqlclient.Table

	// The connections that ask for the status stay open, because PostgreSQL starts a process for
	// every new connection.
	statusClients  idleConns[*sqlclient.Client]
	statusRequests idleConns[*requestConn] // for a statement under "status"
}

func newSQLBackend(requests *requestBackend) *sqlBackend {
	if sc := requests.scope; sc.prefix != "" {
		requests.sql = requests.sql.WithTable(sc.table())
		sc.description = "the table " + sc.table()
	}
	return &sqlBackend{requestBackend: requests}
}

func (b *sqlBackend) dial(n sut.Node) (sut.Conn, error) {
	config, err := b.config(n)
	if err != nil {
		return nil, err
	}
	config = b.table.ForWorkload(config)
	if b.spec.API != nil {
		return sqlWithAPI{sqlclient.New(config), b.client(n)}, nil
	}
	return sqlclient.New(config), nil
}

func (b *sqlBackend) status(
	ctx context.Context, n sut.Node, kind sysfile.KindSpec,
) (st sut.Status, err error) {
	switch {
	case kind.Status == nil: // the node reports only whether it accepts writes
	case kind.Status.Protocol() == sysfile.SQL:
		c := b.statusRequests.take(n, func() *requestConn { return b.connect(n) })
		st, err = c.status(ctx, kind.Status)
		b.statusRequests.put(n, c)
	default:
		st, err = b.requestBackend.status(ctx, n, kind)
	}
	if err != nil || !kind.ServesClients() {
		return st, err
	}
	writable, err := b.writable(ctx, n)
	st.Access = accessOf(writable)
	return st, err
}

func (b *sqlBackend) removeData(ctx context.Context) error {
	if !b.table.MayExist() {
		return nil
	}
	return b.scope.tryNodes(ctx, b.layout.servingNodes(), func(ctx context.Context, n sut.Node) error {
		config, err := b.config(n)
		if err != nil {
			return err
		}
		return b.table.Drop(ctx, config, b.scope.table())
	})
}

func (b *sqlBackend) closeIdle() {
	b.statusClients.closeAll()
	b.statusRequests.closeAll()
}

// config returns the configuration of a client of n.
func (b *sqlBackend) config(n sut.Node) (sqlclient.Config, error) {
	c := b.connect(n)
	endpoint, err := c.endpoint(&sysfile.OpSpec{}, c.nodeData.Node)
	if err != nil {
		return sqlclient.Config{}, renderError(err)
	}
	return b.sqlConfig(c.nodeData.Node, endpoint), nil
}

// configs returns the configurations of all nodes that serve clients.
func (b *sqlBackend) configs() (all []sqlclient.Config) {
	for _, n := range b.layout.servingNodes() {
		if config, err := b.config(n); err == nil { // the status of n reports the error
			all = append(all, config)
		}
	}
	return all
}

// writable reports whether a SQL node accepts writes. It returns an error unless the node can read
// the table.
func (b *sqlBackend) writable(ctx context.Context, n sut.Node) (bool, error) {
	config, err := b.config(n)
	if err != nil {
		return false, err
	}
	if err := b.table.Ensure(ctx, config, b.configs); err != nil {
		return false, err
	}
	c := b.statusClients.take(n, func() *sqlclient.Client { return sqlclient.New(config) })
	defer b.statusClients.put(n, c)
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
