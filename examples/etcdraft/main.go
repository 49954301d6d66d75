// The program etcdraft is a small store on the library go.etcd.io/raft/v3, with a trace from
// package etcdtrace. The store belongs to this project. Its members never change, and reads go
// through the log.
//
// With --send-before-sync it makes a mistake that clients notice only after an unlucky crash, and
// that the trace shows at once.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"

	"examples/kv"
)

const (
	peerPort   = "7101"
	clientPort = "7100"
)

func main() {
	id := flag.String("id", "", "name of this node")
	cluster := flag.String("cluster", "", "all nodes: n1=10.0.0.1,n2=10.0.0.2")
	data := flag.String("data", "", "directory")
	early := flag.Bool("send-before-sync", false, "send messages before the log is on the disk")
	flag.Parse()
	hosts := map[uint64]string{}
	for field := range strings.SplitSeq(*cluster, ",") {
		node, host, _ := strings.Cut(field, "=")
		hosts[number(node)] = host
	}
	self := number(*id)
	if self == 0 || hosts[self] == "" || hosts[0] != "" {
		log.Fatal("--cluster must name the nodes n1, n2 and so on, and --id one of these nodes")
	}
	s, err := open(self, hosts, *data)
	if err != nil {
		log.Fatal(err)
	}
	s.sendBeforeSync = *early
	serve := func(port string, h http.Handler) {
		log.Fatal(http.ListenAndServe(net.JoinHostPort(hosts[self], port), h))
	}
	go serve(peerPort, http.HandlerFunc(s.receive))
	go serve(clientPort, kv.Handler(s))
	log.Fatal(s.run())
}

// number returns the library's ID for a name such as n1, or 0.
func number(name string) (id uint64) {
	_, _ = fmt.Sscanf(name, "n%d", &id)
	return id
}

// proposal is the data of an entry. ID leads back to the request that waits for the result.
type proposal struct {
	ID uint64
	kv.Command
}

// Get implements kv.Store.
func (s *server) Get(key, _ string) (kv.Result, error) {
	return s.Apply(kv.Command{Op: "get", Key: key})
}

// Apply implements kv.Store.
func (s *server) Apply(c kv.Command) (kv.Result, error) {
	if s.node.Status().Lead == 0 {
		return kv.Result{}, fmt.Errorf("%w: no leader", kv.ErrNotProposed)
	}
	id, result := rand.Uint64(), make(chan kv.Result, 1)
	raw, err := json.Marshal(proposal{id, c})
	if err != nil {
		return kv.Result{}, err
	}
	s.waiting.Store(id, result)
	defer s.waiting.Delete(id)
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := s.node.Propose(ctx, raw); err != nil {
		return kv.Result{}, err
	}
	select {
	case r := <-result:
		return r, nil
	case <-ctx.Done():
		return kv.Result{}, ctx.Err()
	}
}

// Transfer implements kv.Store.
func (s *server) Transfer(to string) error {
	s.node.TransferLeadership(context.Background(), s.node.Status().Lead, number(to))
	return nil
}

// Status implements kv.Store.
func (s *server) Status() map[string]any {
	status, leader := s.node.Status(), ""
	if status.Lead != 0 {
		leader = fmt.Sprint("n", status.Lead)
	}
	return map[string]any{"term": status.GetTerm(), "leader": leader}
}
