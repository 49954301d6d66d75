package described

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// requestBackend sends the requests of a file, and holds what their connections share. It is the
// [backend] of a file with "get" and "put". Files with other clients use it for requests such as
// those under "init" and "faults".
type requestBackend struct {
	spec   *sysfile.Spec
	layout *layout
	scope  *scope
	setup  *setup

	files  map[string]string // see [System.Files]
	schema *transport.Schema
	ca     *x509.CertPool   // nil without tls.ca
	sql    sqlclient.Config // Node and Endpoint are unset; see [requestBackend.sqlConfig]

	lastRequestID atomic.Int64
}

func newRequestBackend(ref sut.Ref, l *layout, sc *scope) (b *requestBackend, err error) {
	b = &requestBackend{spec: l.spec, layout: l, scope: sc}
	b.setup = &setup{spec: l.spec, layout: l, requests: b, initialNodes: ref.Nodes,
		kept: map[string]string{}, byNode: map[string]*nodeSetup{}}
	b.lastRequestID.Store(time.Now().UnixMicro()) // above the IDs of earlier runs
	if b.sql, err = l.spec.SQL().Config(l.options); err != nil {
		return nil, err
	}
	return b, b.loadFiles(ref.Files)
}

func (b *requestBackend) connect(n sut.Node) *requestConn {
	return &requestConn{requests: b, spec: b.spec, nodeData: b.layout.nodeDataOf(n),
		senders: map[route]sender{}}
}

// send carries out one operation on a connection of its own.
func (b *requestBackend) send(
	ctx context.Context, n sut.Node, op *sysfile.OpSpec, req tmpl.RequestData,
) classifiedResponse {
	c := b.connect(n)
	defer c.Close()
	return c.doAt(ctx, op, req, c.nodeData.Node)
}

func (b *requestBackend) client(n sut.Node) *client {
	return newClient(b.scope, &requestCaller{requestConn: b.connect(n)})
}

func (b *requestBackend) dial(n sut.Node) (sut.Conn, error) { return b.client(n), nil }

func (b *requestBackend) probeClient(n sut.Node) (sut.KV, func()) {
	c := b.client(n)
	return c, func() { _ = c.Close() }
}

func (b *requestBackend) status(
	ctx context.Context, n sut.Node, kind sysfile.KindSpec,
) (sut.Status, error) {
	c := b.connect(n)
	defer c.Close()
	return c.status(ctx, kind.Status)
}

func (b *requestBackend) maintain(ctx context.Context, n sut.Node, task string) error {
	return b.send(ctx, n, b.spec.Maintenance[task], tmpl.RequestData{}).err
}

// transfer first lists the members if the request needs the store's own ID of to.
func (b *requestBackend) transfer(ctx context.Context, n, to sut.Node) error {
	req := tmpl.RequestData{To: b.layout.nodeDataOf(to).Node}
	if !b.spec.TransferUsesMember() {
		return b.send(ctx, n, b.spec.Transfer, req).err
	}
	list, err := membership{b.layout, b}.list(ctx, n)
	if err != nil {
		return sut.Failed(err)
	}
	i := indexOf(list, to.ID)
	if i < 0 {
		return sut.Failed(fmt.Errorf("%s is not a member", to.ID))
	}
	req.Member, req.MemberID = req.To, list[i].storeID
	if err := b.send(ctx, n, b.spec.Transfer, req).err; err != nil {
		return fmt.Errorf("transfer on %s: %w", n.ID, err)
	}
	return nil
}

func (b *requestBackend) fetchMembers(ctx context.Context, n sut.Node) (memberEntries, error) {
	spec := b.spec.Members.List
	resp := b.send(ctx, n, &spec.OpSpec, tmpl.RequestData{})
	if resp.err != nil {
		return memberEntries{}, resp.err
	}
	voters, votersErr := spec.Voters.Render(resp.ResponseData)
	learners, learnersErr := spec.Learners.Render(resp.ResponseData)
	return memberEntries{strings.Fields(voters), strings.Fields(learners)},
		errors.Join(votersErr, learnersErr)
}

func (b *requestBackend) changeMembers(
	ctx context.Context, n sut.Node, name string, c tmpl.MemberChange,
) error {
	return b.send(ctx, n, b.spec.Members.Requests()[name], tmpl.RequestData{MemberChange: c}).err
}

func (b *requestBackend) removeData(ctx context.Context) error {
	return b.scope.removeCreated(ctx, requestRemovers, b.client)
}

func (*requestBackend) closeIdle() {}
