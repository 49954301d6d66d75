package sqlclient

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// Config says how to talk to a node.
type Config struct {
	Dialect *Dialect
	Node    string // its ID
	transport.Endpoint
	// Plaintext says that TLS is not even tried, unless the endpoint requires it.
	Plaintext bool

	User, Password, Database string
	// Isolation is a key of [Dialect.Promises].
	Isolation string
	// Session lists statements for each new connection, and Table the statements that create the
	// table.
	Session, Table []string
	Rules          []Rule

	hasOtherUsers  bool // the cluster was already running
	tlsIsOptional  bool
	prefersOwnUser bool // see [Table.ForWorkload]
}

// ForSetup returns a configuration that works before [Table.Ensure]. In MySQL it selects no
// database, because the database may not exist yet.
func (c Config) ForSetup() Config {
	if c.Dialect.createsDatabase {
		c.Database = ""
	}
	return c
}

// Promise returns what the isolation level promises.
func (c Config) Promise() txn.Consistency { return c.Dialect.Promises[c.Isolation] }

// Result is the response to a statement. NULL is an empty text in Rows.
type Result struct {
	Columns []string
	Rows    [][]string
	// IsNull has an element for each value in Rows.
	IsNull [][]bool

	// matched is the number of rows that a write matched.
	matched int64
	tag     string // describes a response without rows
	warning string
}

// String returns the result for a person to read.
func (r Result) String() string {
	text := r.tag
	if len(r.Rows) > 0 {
		text = fmt.Sprintf("%.200q", r.Rows)
	}
	if r.warning != "" {
		text += "; WARNING: " + r.warning
	}
	return text
}

// first returns the first field of the first row, or "".
func (r Result) first() string {
	if len(r.Rows) == 0 || len(r.Rows[0]) == 0 {
		return ""
	}
	return r.Rows[0][0]
}

// Client is a client of one node, for one operation at a time. An operation connects if there is no
// connection, and ends if its connection is lost.
type Client struct {
	config    Config
	socket    net.Conn   // nil if the last dial failed
	conn      connection // nil before the first operation, and after the connection was lost
	operation string     // the name of the current operation

	written     map[string]ownWrite // by the current transaction
	wroteNoRow  bool                // a write in written reported that it affected no row
	missed      error               // describes the first read that contradicts written
	writingTxns int                 // counts the transactions that have written
}

// New returns a client. The first operation connects.
func New(c Config) *Client { return &Client{config: c} }

// closeTimeout limits the time for telling the server that the connection ends.
const closeTimeout = 100 * time.Millisecond

// Close implements [sut.Conn]. The next operation connects again.
func (c *Client) Close() error {
	if c.conn != nil {
		_ = c.socket.SetWriteDeadline(time.Now().Add(closeTimeout))
		c.conn.close()
		_ = c.socket.Close() // the driver may have closed it
		c.conn = nil
	}
	return nil
}

// start begins an operation, and connects if there is no connection. Its error is definite: the
// operation has not happened.
func (c *Client) start(ctx context.Context, operation string) error {
	c.operation = operation
	if c.conn != nil {
		return nil
	}
	if c.config.prefersOwnUser {
		// A node or a proxy may not know that user, and "session" may need more privileges.
		if err := c.startSession(ctx, c.config.asOwnUser()); !IsConfigError(err) {
			return err
		}
	}
	return c.startSession(ctx, c.config)
}

// startSession logs in with the given configuration, and prepares the session.
func (c *Client) startSession(ctx context.Context, login Config) error {
	if err := c.logIn(ctx, login); err != nil {
		err = sut.Failed(err)
		c.report(ctx, "log in as "+login.User, Result{}, err, "")
		return err
	}
	if err := c.checkFreeConnections(ctx); err != nil {
		return sut.Failed(err)
	}
	for _, statement := range c.config.Dialect.settings {
		// The server may refuse these statements, so only a lost connection is an error, and the
		// observer is not told about them.
		if _, err := c.send(ctx, connection.query, statement, nil); c.conn == nil {
			return sut.Failed(err)
		}
	}
	err := withKeysToCheck(c.queryAll(ctx, c.config.Session), `"session"`)
	if err == nil {
		statements, _ := c.config.Dialect.isolationStatements(c.config.Isolation)
		err = withKeysToCheck(c.queryAll(ctx, statements), `"isolation"`)
	}
	// This check comes last, since a session statement may select a role.
	if err == nil && c.config.hasOtherUsers && c.config.Dialect.checkUser != nil {
		err = sut.Failed(c.config.Dialect.checkUser(ctx, c))
	}
	if err != nil {
		_ = c.Close()
	}
	return err
}

// connect opens a connection with the given configuration, without falling back to another.
func (c *Client) connect(ctx context.Context, config Config) (err error) {
	if c.socket, err = exchange.Dial(ctx, config.Addr, config.DialTimeout); err != nil {
		c.socket = nil
		return err
	}
	if c.conn, err = config.Dialect.connect(ctx, c.socket, &config); err != nil {
		_ = c.socket.Close()
	}
	return err
}

// connectPreferringTLS connects with TLS, or without it if the server does not allow TLS. It does
// not go on without TLS after it has rejected a certificate.
func (c *Client) connectPreferringTLS(ctx context.Context, login Config) error {
	if login.TLS || login.Plaintext {
		return c.connect(ctx, login)
	}
	config := login
	config.TLS, config.tlsIsOptional = true, true
	tlsErr := c.connect(ctx, config)
	_, refused := errors.AsType[*Error](tlsErr)
	reachedServer := c.socket != nil && ctx.Err() == nil
	mayBeDueToTLS := reachedServer && (!refused || hasCode(tlsErr, noHBAEntry))
	if tlsErr == nil || isUntrusted(tlsErr) || !mayBeDueToTLS {
		return tlsErr
	}
	err := c.connect(ctx, login)
	c.config.Plaintext = err == nil // later connections do not try TLS again
	if refused && hasCode(err, noHBAEntry) {
		return tlsErr
	}
	return err
}

func (c *Client) logIn(ctx context.Context, login Config) error {
	if err := c.config.checkSession(); err != nil {
		return err
	}
	err := c.connectPreferringTLS(ctx, login)
	if err == nil || c.socket == nil {
		return err
	}
	switch e, refused := errors.AsType[*Error](err); {
	case isUntrusted(err) && !login.TLS:
		return withKeysToCheck(sut.Hopeless(fmt.Errorf(`%w; name the server's authority with `+
			`"tls: {ca: FILE}", or accept any certificate with "tls: {skip_verify: true}"`, err)), `"tls"`)
	case !refused:
		return HandshakeError{transport.MarkRejectedCertificate(err)}
	case e.Code == hostBlocked:
		return sut.Own(fmt.Errorf("%w; start the server with skip-name-resolve", err))
	}
	return withKeysToCheck(err, `"user", "password" and "database"`)
}

// sendFunc is a way to send a statement: connection.query or connection.exec.
type sendFunc func(connection, context.Context, string, []string) (Result, error)

// send sends a statement. After an error, the connection may be closed.
func (c *Client) send(
	ctx context.Context, via sendFunc, statement string, args []string,
) (Result, error) {
	r, err := via(c.conn, ctx, statement, args)
	if err != nil {
		return Result{}, c.closeUnlessRefused(ctx, err)
	}
	return r, nil
}

// closeUnlessRefused closes the connection after an error, unless the server has only refused the
// statement. It returns the error to report.
func (c *Client) closeUnlessRefused(ctx context.Context, err error) error {
	_, refused := errors.AsType[*Error](err)
	if !refused || !c.conn.usable() {
		_ = c.Close()
	}
	if !refused && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// run sends a statement and reports it to the observer. The statement must have no effect without a
// later COMMIT, because run marks every error as definite.
func (c *Client) run(
	ctx context.Context, via sendFunc, statement string, args ...string,
) (Result, error) {
	r, err := c.send(ctx, via, statement, args)
	err = sut.Failed(err)
	c.report(ctx, statement, r, err, "", args...)
	return r, err
}

func (c *Client) queryAll(ctx context.Context, statements []string) error {
	for _, statement := range statements {
		if _, err := c.run(ctx, connection.query, statement); err != nil {
			return err
		}
	}
	return nil
}

// report tells the observer of ctx about a statement.
func (c *Client) report(
	ctx context.Context, statement string, r Result, err error, rule string, args ...string,
) {
	observe := exchange.Observer(ctx)
	if observe == nil {
		return
	}
	record := exchange.Exchange{Operation: c.operation, Node: c.config.Node, Request: statement,
		Answer: r.String(), Rule: rule, Meaning: "ok", Err: err}
	if len(args) > 0 {
		record.Request += fmt.Sprintf(" -- %.200q", args)
	}
	if e, ok := errors.AsType[*Error](err); ok {
		record.Answer = e.Error()
	}
	if sut.Definite(err) {
		record.Meaning = "fail"
	} else if err != nil {
		record.Meaning = "unknown"
	}
	observe(record)
}

// Query executes a statement outside a transaction, and reports it to no observer.
func (c *Client) Query(ctx context.Context, statement string) (Result, error) {
	if err := c.start(exchange.WithObserver(ctx, nil), ""); err != nil {
		return Result{}, err
	}
	return c.send(ctx, connection.query, statement, nil)
}

// writable reports whether the node accepts writes. Trying a write would not tell, since MySQL lets
// privileged users write to a standby.
func (c *Client) writable(ctx context.Context) (bool, error) {
	r, err := c.run(ctx, connection.query, c.config.Dialect.readOnlyQuery)
	if err != nil {
		return false, err
	}
	if len(r.Rows) != 1 || len(r.Columns) != 1 {
		return false, sut.Failed(sut.Unreadable(
			fmt.Errorf("%s gave %v", c.config.Dialect.readOnlyQuery, r)))
	}
	return r.Rows[0][0] == "0" || strings.EqualFold(r.Rows[0][0], "off"), nil
}
