// Package survey tries each of a store's own requests on a cluster without faults, and finds out
// which parts of the responses vary.
//
// It learns only from empty nodes, before and after a leader change, and from repeated reads of one
// node. A field that differs between replicas after writes may be the bug that the user is looking
// for.
package survey

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// Result is what a survey has found out.
type Result struct {
	Writes, Reads []*Row
	// NodeRules cover the differences between empty nodes, also under different leaders. They apply to
	// all reads.
	NodeRules api.Rules
	// FatalWrite is the write after which the node stopped responding, if any. It ends the survey.
	FatalWrite *api.Request
}

// Row is what is known about one kind of request.
type Row struct {
	Name            string
	Sent, Succeeded int
	refusals        map[string]int // by the response or the error
	// Rules cover the differences between repeated reads of one node. AfterWrites cover the further
	// differences between nodes after writes.
	Rules, AfterWrites api.Rules
	// Varies says that repeated reads differ in a way that no rule can cover.
	Varies bool
	// Alone says whether a follower answered the read while all other nodes were down.
	Alone Answer
}

// Answer is yes, no, or Open if the survey has not found out.
type Answer string

// The answers.
const (
	Open Answer = ""
	Yes  Answer = "yes"
	No   Answer = "no"
)

// TypicalRefusal returns the most frequent response that was no success, or "".
func (r *Row) TypicalRefusal() (typical string) {
	for text, n := range r.refusals {
		if most := r.refusals[typical]; n > most || n == most && text < typical {
			typical = text
		}
	}
	return typical
}

const (
	// Writes are sent in writeRounds rounds, or until writeTime has passed.
	writeRounds, writeTime = 30, 20 * time.Second
	// A read is repeated readRounds times, readPause apart. That spans a second, and so reveals fields
	// that hold a time in seconds.
	readRounds, readPause = 10, 120 * time.Millisecond
	// readsPerKind bounds the arguments with which a kind of read is tried.
	readsPerKind = 8
)

// surveyor makes a survey.
type surveyor struct {
	Result
	clients   harness.Clients
	generator *api.Generator
	nodes     []string // the leader first
	hasLeader bool     // nodes[0] is known to lead
	rows      map[string]*Row
	arguments map[string]bool // all arguments and IDs, which may be keys in responses
}

// Run surveys the nodes of c that serve, and leaves all but one of them killed.
func Run(
	ctx context.Context, c cluster.Cluster, clients harness.Clients, d *api.Description,
	serving []sut.Node,
) (*Result, error) {
	rng := rand.New(rand.NewPCG(1, 1))
	s := &surveyor{clients: clients, generator: api.NewGenerator(d, rng), rows: map[string]*Row{},
		arguments: map[string]bool{}}
	s.Writes, s.Reads = s.addRows(d.Writes), s.addRows(d.Reads)
	for _, n := range serving {
		s.nodes = append(s.nodes, string(n.ID))
	}
	s.hasLeader = s.findLeader(ctx, s.nodes)
	if err := s.compareEmptyNodes(ctx, c); err != nil {
		return &s.Result, cmp.Or(ctx.Err(), err)
	}
	s.write(ctx, d, rng)
	if s.FatalWrite != nil {
		return &s.Result, ctx.Err()
	}
	wait.Sleep(ctx, d.Settle)
	s.compareReads(ctx)
	err := s.askAlone(ctx, c)
	return &s.Result, cmp.Or(ctx.Err(), err)
}

func (s *surveyor) addRows(templates []api.Template) (rows []*Row) {
	for _, t := range templates {
		s.rows[t.Name] = &Row{Name: t.Name, refusals: map[string]int{}}
		rows = append(rows, s.rows[t.Name])
	}
	return rows
}

// reads returns up to readsPerKind reads of each kind: the first, which has no optional argument,
// and the last ones, since the latest IDs are the most likely to exist.
func (s *surveyor) reads() (some []api.Request) {
	all := s.generator.CheckpointReads()
	for _, row := range s.Reads {
		ofKind := slices.DeleteFunc(slices.Clone(all),
			func(r api.Request) bool { return r.Name != row.Name })
		if extra := len(ofKind) - readsPerKind; extra > 0 {
			ofKind = slices.Delete(ofKind, 1, 1+extra)
		}
		some = append(some, ofKind...)
	}
	return some
}

// send sends an operation to a node. Calls with different processes may overlap.
func (s *surveyor) send(ctx context.Context, op history.Op, node string, process int) history.Op {
	op.Process, op.Type, op.Node = history.Process(process), history.Invoke, node
	return s.clients.Do(ctx, op).Op
}

// count adds a completed operation to its row.
func (s *surveyor) count(done history.Op) {
	result, _ := api.ResultOf(&done)
	row := s.rows[result.Name]
	row.Sent++
	switch {
	case done.Type != history.Ok:
		row.refusals[done.Error]++
	case result.Refused:
		row.refusals[fmt.Sprintf("%d %s", result.Status, result.Body)]++
	default:
		row.Succeeded++
	}
	for _, arg := range result.Args {
		s.arguments[api.Text(arg)] = true
	}
	for _, ids := range result.Captured {
		for _, id := range ids {
			s.arguments[api.Text(id)] = true
		}
	}
}

// compareEmptyNodes learns the fields that describe a node or the cluster, such as the term or the
// name of the leader.
func (s *surveyor) compareEmptyNodes(ctx context.Context, c cluster.Cluster) error {
	reads := s.reads()
	before := make([][]api.Response, len(reads))
	for i, read := range reads {
		before[i] = s.askEach(ctx, read, s.nodes)
	}
	if err := s.changeLeader(ctx, c); err != nil {
		return err
	}
	for i, read := range reads {
		s.learn(&s.NodeRules, append(before[i], s.askEach(ctx, read, s.nodes)...))
	}
	return nil
}

// write sends each write to the leader, in rounds.
func (s *surveyor) write(ctx context.Context, d *api.Description, rng *rand.Rand) {
	var round []*api.Template
	for i, t := range d.Writes {
		round = append(round, slices.Repeat([]*api.Template{&d.Writes[i]}, min(t.Weight, 4))...)
	}
	var lastDelivered *api.Request
	began := time.Now()
	for n := 0; n < writeRounds && time.Since(began) < writeTime; n++ {
		for _, i := range rng.Perm(len(round)) {
			r, ok := s.generator.Fill(round[i])
			if !ok || ctx.Err() != nil {
				continue
			}
			done := s.send(ctx, r.Op(api.Write), s.nodes[0], 0)
			s.generator.Update(done)
			s.count(done)
			if done.Type != history.Fail {
				lastDelivered = &r
			}
			if done.Type != history.Ok && lastDelivered != nil && !s.leaderResponds(ctx) {
				s.FatalWrite = lastDelivered
				return
			}
		}
	}
}

// askEach returns the responses of those nodes that answer a read themselves.
func (s *surveyor) askEach(
	ctx context.Context, r api.Request, nodes []string,
) (all []api.Response) {
	for _, node := range nodes {
		done := s.send(ctx, r.CheckpointOp(), node, slices.Index(s.nodes, node))
		if node == s.nodes[0] {
			s.count(done)
		}
		result, _ := api.ResultOf(&done)
		if done.Type == history.Ok && cmp.Or(done.ServedBy, node) == node {
			all = append(all, result.Response)
		}
	}
	return all
}

// compareReads repeats the reads on the leader, and then compares it with the other nodes.
func (s *surveyor) compareReads(ctx context.Context) {
	reads := s.reads()
	repeated := make([][]api.Response, len(reads))
	for range readRounds {
		wait.Sleep(ctx, readPause) // lets fields that hold a time change
		for i, read := range reads {
			repeated[i] = append(repeated[i], s.askEach(ctx, read, s.nodes[:1])...)
		}
	}
	for i, read := range reads {
		row := s.rows[read.Name]
		row.Varies = !s.learn(&row.Rules, repeated[i], s.NodeRules) || row.Varies
	}
	if slices.ContainsFunc(s.Reads, func(row *Row) bool { return row.Varies }) {
		// A read that varies may itself change the state. The rules learned for the other reads would
		// hide those changes, so drop them.
		for _, row := range s.Reads {
			row.Rules = api.Rules{}
		}
		return
	}
	for _, read := range reads {
		if row := s.rows[read.Name]; !s.generator.IsLeaderOnly(read.Name) {
			s.learn(&row.AfterWrites, s.askEach(ctx, read, s.nodes), s.NodeRules, row.Rules)
		}
	}
}

// askAlone finds out which reads a follower answers while all other nodes are down.
func (s *surveyor) askAlone(ctx context.Context, c cluster.Cluster) error {
	if !s.hasLeader || len(s.nodes) < 2 {
		return nil
	}
	follower := s.nodes[1]
	before := map[string]api.Response{}
	var reads []api.Request
	for _, read := range s.reads() {
		if _, has := before[read.Name]; !has {
			// A refusal would show nothing: a follower that finds no leader may refuse too.
			if responses := s.askEach(ctx, read, s.nodes[:1]); len(responses) > 0 && !responses[0].Refused {
				before[read.Name] = responses[0]
				reads = append(reads, read)
			}
		}
	}
	for _, n := range c.Nodes() {
		if string(n.ID) == follower {
			continue
		}
		if err := c.Host(n.ID).Signal(ctx, cluster.Kill); err != nil {
			return fmt.Errorf("kill %s: %w", n.ID, err)
		}
	}
	var running sync.WaitGroup // a forwarded read may take until its timeout
	for i, read := range reads {
		running.Go(func() {
			done := s.send(ctx, read.CheckpointOp(), follower, len(s.nodes)+i)
			row := s.rows[read.Name]
			row.Alone = No
			result, _ := api.ResultOf(&done)
			if done.Type == history.Ok && result.Status == before[read.Name].Status {
				row.Alone = Yes
			}
		})
	}
	running.Wait()
	return nil
}
