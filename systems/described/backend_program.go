package described

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// ProgramPath is the path of a client executable in the container of the client driver.
const ProgramPath = "/raftcheck-client"

// programBackend is the [backend] of a file with a client program.
type programBackend struct {
	spec     *sysfile.Spec
	layout   *layout
	scope    *scope
	requests *requestBackend // for the kinds of nodes that have a status request
	pool     *program.Pool
}

func (b *programBackend) client(c *program.Conn) *client {
	return newClient(b.scope, &programCaller{Conn: c, spec: b.spec})
}

func (b *programBackend) privateClient(n sut.Node) *client {
	return b.client(b.pool.Private(b.layout.commandData(n)))
}

// send starts a client program for n, sends it one message, and stops it.
func (b *programBackend) send(ctx context.Context, n sut.Node, message program.Request) error {
	c := b.pool.Private(b.layout.commandData(n))
	defer c.Close()
	_, err := c.Send(ctx, message)
	return err
}

func (b *programBackend) dial(n sut.Node) (sut.Conn, error) {
	return b.client(b.pool.Conn(b.layout.commandData(n))), nil
}

func (b *programBackend) probeClient(n sut.Node) (sut.KV, func()) {
	return b.client(b.pool.Shared(b.layout.commandData(n))), func() {}
}

func (b *programBackend) status(
	ctx context.Context, n sut.Node, kind sysfile.KindSpec,
) (sut.Status, error) {
	if kind.Status != nil {
		return b.requests.status(ctx, n, kind)
	}
	reply, err := b.pool.Shared(b.layout.commandData(n)).Status(ctx)
	var p statusParser
	number := func(field string, raw json.RawMessage) uint64 {
		return p.number(field, strings.TrimPrefix(string(raw), "null")) // null counts as absent
	}
	st := reply.Status
	st.Term, st.Commit = number("term", reply.Term), number("commit", reply.Commit)
	st.Applied = number("applied", reply.Applied)
	return p.finish(st), err
}

func (b *programBackend) maintain(ctx context.Context, n sut.Node, task string) error {
	return b.send(ctx, n, program.Request{Function: "maintain", Task: task})
}

func (b *programBackend) transfer(ctx context.Context, n, to sut.Node) error {
	return b.send(ctx, n, program.Request{Function: "transfer", To: to})
}

func (b *programBackend) fetchMembers(
	ctx context.Context, n sut.Node,
) (entries memberEntries, _ error) {
	c := b.privateClient(n)
	defer c.Close()
	raw, err := c.Do(ctx, "members", "list", "", nil)
	if err == nil && json.Unmarshal(raw, &entries) != nil {
		err = fmt.Errorf("the client program answered %.100q: want a value with voters", raw)
	}
	return entries, err
}

func (b *programBackend) changeMembers(
	ctx context.Context, n sut.Node, name string, change tmpl.MemberChange,
) error {
	c := b.privateClient(n)
	defer c.Close()
	raw, _ := json.Marshal(forProgram(change)) // encoding strings and integers never fails
	_, err := c.Do(ctx, "members", name, "", raw)
	return err
}

func (b *programBackend) removeData(ctx context.Context) error {
	return b.scope.removeCreated(ctx, programRemovers, b.privateClient)
}

func (b *programBackend) closeIdle() { b.pool.CloseIdle() }

// forProgram returns c as the field "value" of a request to a client program.
func forProgram(c tmpl.MemberChange) map[string]any {
	object := func(n tmpl.Node) map[string]any {
		return map[string]any{"id": n.ID, "addr": n.Addr, "number": n.Number}
	}
	if c.Member.ID != "" {
		value := object(c.Member)
		if c.MemberID != "" {
			value["member_id"] = c.MemberID
		}
		return value
	}
	objects := func(nodes []tmpl.Node) []map[string]any {
		all := []map[string]any{}
		for _, n := range nodes {
			all = append(all, object(n))
		}
		return all
	}
	return map[string]any{"voters": objects(c.Voters), "learners": objects(c.Learners)}
}
