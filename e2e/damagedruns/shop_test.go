package damagedruns

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/systems/described"
)

// shopFile has such high weights that no run leaves out a write.
const shopFile = `port: 80
status: {path: /status, answers: [{is: ok}], role: leader}
errors: [{status: [503], is: fail}]
api:
  pools: {amount: [1, 20]}
  writes:
    order: {method: POST, path: /order/$unique, weight: 100, capture: {id: id}, unique: receipt}
    pay: {method: POST, path: /pay/$amount, weight: 100, increases: serial}
    ship: {method: POST, path: /ship/$id, weight: 100}
%s
  reads:
    account: {path: /account, always: '.credit >= 0'}
    orders: {path: /orders}
%s`

// shop is a store with requests of its own, which a system file describes and which go over HTTP in
// memory. The fake store decides who leads, and how many writes each node has applied.
type shop struct {
	*fake.Store
	file   *described.System
	traits []trait

	mu       sync.Mutex // guards the fields below, and is held during a request
	rng      *rand.Rand
	clusters int // how many have got a write
	// states has the state after each number of writes. The first write of a new cluster cuts it.
	states []state
}

// state is the state of a [shop].
type state struct {
	orders                     []object
	balance, created, payments int
	// firstTerm is the term of the first write, and writtenAt the time of the latest.
	firstTerm uint64
	writtenAt time.Time
	// isHit says that a bug which strikes once has done so.
	isHit bool
	// note belongs to the oddity of the shop.
	note any
}

type object = map[string]any

// trait is a way in which a shop or its run departs from the plain one. All fields but the name are
// optional.
type trait struct {
	name string
	// write and read are further lines of the system file, for the paths /extra-write and /extra.
	write, read string
	// before and after are called before and after the shop has carried out a request.
	before, after func(*request)
}

// request is a request to a node of a [shop].
type request struct {
	*shop
	fake.Process
	sut.Status
	// state is that of the node or, for a write, that of the leader. A write keeps its changes.
	state
	route, arg string
	page       string // the token of a page, or ""
	hasLimit   bool
	isWrite    bool
	// times is how often a write is applied. newID is the ID of a new order, or "" for its number.
	times int
	newID string

	code   int
	body   object
	header string        // whole lines
	delay  time.Duration // of the response
}

func newShop(t *testing.T, s *fake.Store, seed uint64, traits []trait) *shop {
	t.Helper()
	var writes, reads string
	for _, tr := range traits {
		writes, reads = writes+"    "+tr.write+"\n", reads+"    "+tr.read+"\n"
	}
	file, err := described.New(sut.Ref{Name: "shop.yaml", Spec: fmt.Sprintf(shopFile, writes, reads)})
	if err != nil {
		t.Fatal(err)
	}
	return &shop{Store: s, file: file, traits: traits, rng: rand.New(rand.NewPCG(seed, 2)),
		states: []state{{}}}
}

func (s *shop) Abilities() []sut.Ability { return []sut.Ability{sut.AbleAll(api.Workload)} }

func (s *shop) Fill(c *capability.Set) { c.API = capability.Of(s.file).API }

// Status lets the traits see the route "status", so that they can act without a client.
func (s *shop) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	status, err := s.Store.Status(ctx, n)
	if err == nil {
		s.serve(http.MethodGet, &url.URL{Path: "/status"}, status)
	}
	return status, err
}

func (s *shop) Dial(ctx context.Context, n sut.Node) (sut.Conn, error) {
	conn, err := s.file.Dial(ctx, n)
	return &shopConn{Conn: conn, shop: s, node: n}, err
}

// shopConn is the client of the system file, with the other end of its connection.
type shopConn struct {
	sut.Conn
	shop   *shop
	node   sut.Node
	status sut.Status // of the node, when the request began
}

func (c *shopConn) SendRequest(ctx context.Context, r api.Request) (_ api.Result, err error) {
	if c.status, err = c.shop.Store.Status(ctx, c.node); err != nil {
		return api.Result{}, sut.Failed(err)
	}
	return c.Conn.(api.Sender).SendRequest(exchange.WithNetwork(ctx, c.connect), r)
}

func (c *shopConn) connect(netip.AddrPort) net.Conn {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		for in := bufio.NewReader(server); ; {
			req, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			_, _ = io.Copy(io.Discard, req.Body)
			r := c.shop.serve(req.Method, req.URL, c.status)
			body, _ := json.Marshal(r.body)
			time.Sleep(r.delay)
			fmt.Fprintf(server, "HTTP/1.1 %d \r\n%sContent-Length: %d\r\n\r\n%s", r.code, r.header,
				len(body), body)
		}
	}()
	return client
}

// serve serves a request. A node answers reads alone, and forwards writes.
func (s *shop) serve(method string, u *url.URL, node sut.Status) *request {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &request{shop: s, Process: s.ProcessOf(node.ID), Status: node, times: 1,
		state: s.states[node.Applied], isWrite: method == http.MethodPost,
		page: u.Query().Get("page_token"), hasLimit: u.Query().Has("limit"),
		code: http.StatusOK, body: object{}}
	r.route, r.arg, _ = strings.Cut(u.Path[1:], "/")
	if r.isWrite && !r.appendToLog() {
		r.code = http.StatusServiceUnavailable
		return r
	}
	r.each(func(t trait) func(*request) { return t.before })
	for range r.times {
		r.apply()
	}
	r.each(func(t trait) func(*request) { return t.after })
	if r.isWrite {
		s.states = append(s.states[:r.Applied], r.state)
	}
	return r
}

func (r *request) each(hook func(trait) func(*request)) {
	for _, t := range r.traits {
		if f := hook(t); f != nil {
			f(r)
		}
	}
}

// appendToLog makes the leader commit an entry, and reports whether it did.
func (r *request) appendToLog() bool {
	if r.Leader == "" {
		return false
	}
	// A request must not wait for a paused leader, since the mutex would stop virtual time.
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	leader, _ := r.Store.Dial(ctx, sut.Node{ID: r.Leader})
	index, err := leader.(sut.VersionedWriter).PutVersioned(ctx, "log", "")
	if err != nil {
		return false
	}
	r.Applied, r.state = index, r.states[index-1]
	r.orders, r.writtenAt = slices.Clone(r.orders), time.Now()
	if r.route == "pay" { // no bug of the balance shows in this count
		r.payments++
	}
	if index == 1 {
		r.firstTerm = r.Term
		r.clusters++
	}
	return true
}

// keptOrders is the number of orders after which the shop drops the oldest.
const keptOrders, pageSize = 4, 2

func (r *request) apply() {
	switch r.route {
	case "order":
		r.created++
		id := r.newID
		if id == "" {
			id = fmt.Sprint("o", r.created)
		}
		r.orders = append(r.orders[max(len(r.orders)-keptOrders+1, 0):], object{"id": id, "for": r.arg})
		r.body = object{"id": id, "receipt": "r" + r.arg}
	case "pay":
		r.balance += len(r.arg)
		r.body = object{"serial": r.payments}
	case "ship":
		if !slices.ContainsFunc(r.orders, func(o object) bool { return o["id"] == r.arg }) {
			r.code = http.StatusNotFound
		}
	case "account":
		r.body = object{"balance": r.balance, "created": r.created, "credit": 500}
	case "orders":
		r.body = object{"orders": r.orders[:min(len(r.orders), pageSize)], "next_page_token": ""}
		if len(r.orders) > pageSize && r.page == "" {
			r.body["next_page_token"] = "second"
		} else if r.page != "" {
			r.body["orders"] = r.orders[min(len(r.orders), pageSize):]
		}
	}
}
