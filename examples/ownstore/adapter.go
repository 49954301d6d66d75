package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
)

// store is the adapter: it says how nodes are started, and connects to them.
type store struct{}

func open(options map[string]string) (sut.System, error) {
	if len(options) > 0 {
		return nil, errors.New("ownstore has no options")
	}
	return store{}, nil
}

func (store) Name() string             { return "ownstore" }
func (store) Abilities() []sut.Ability { return []sut.Ability{"tickets"} }

// Serves implements the optional interface sut.Serving: followers refuse to hand out tickets.
func (store) Serves() string { return "leader" }

func (store) Command(self sut.Node, all []sut.Node) sut.Command {
	var peers []string
	for _, n := range all {
		peers = append(peers, fmt.Sprintf("%s=%s", n.ID, n.Addr))
	}
	return sut.Command{DataDir: "/data",
		Args: []string{"--id", string(self.ID), "--peers", strings.Join(peers, ","), "--data", "/data"}}
}

func (store) Dial(_ context.Context, n sut.Node) (sut.Conn, error) { return dial(n), nil }

func (store) Status(ctx context.Context, n sut.Node) (status sut.Status, err error) {
	c := dial(n)
	defer c.Close()
	err = c.call(ctx, web.Request{Method: http.MethodGet, Path: "/v1/status"}, &status)
	return status, err
}

// conn is a connection to one node.
type conn struct{ *web.Client }

func dial(n sut.Node) conn { return conn{web.New(netip.AddrPortFrom(n.Addr, 7000))} }

// call sends a request. It marks an error with sut.Failed only if the store says that the request
// has not taken effect and never will.
func (c conn) call(ctx context.Context, r web.Request, answer any) error {
	code, body, err := c.Do(ctx, r)
	if err != nil {
		return err
	}
	if code == http.StatusOK {
		return sut.Unreadable(json.Unmarshal(body, answer))
	}
	err = fmt.Errorf("status %d: %s", code, body)
	var refusal struct{ Definite bool }
	if json.Unmarshal(body, &refusal) == nil && refusal.Definite {
		return sut.Failed(err)
	}
	return err
}
