// Package survey tries each of a store's own requests on a cluster without faults, and finds out
// which parts of the responses vary.
//
// It learns only from empty nodes, before and after a leader change, from repeated reads of one
// node, and from values that name a node in a field that empty nodes have too. Any other field that
// differs between replicas after writes may be the bug that the user is looking for.
package survey

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// Result is what a survey has found out.
type Result struct {
	Writes, Reads []*Row
	// Settle is zero unless the state changed by itself for longer than the description says, and
	// then came to rest.
	Settle time.Duration
	// FatalWrite is the write after which the node stopped responding, if any. It ends the survey.
	FatalWrite *api.Request
}

// Row returns the row of a request, or nil.
func (r *Result) Row(name string) *Row {
	all := append(slices.Concat(r.Writes, r.Reads), nil)
	return all[slices.IndexFunc(all, func(row *Row) bool { return row == nil || row.Name == name })]
}

// Row is what is known about one kind of request.
type Row struct {
	Name            string
	Sent, Succeeded int
	refusals        map[string]int // by the response or the error
	// Rules cover the differences that are no bug.
	Rules api.Rules
	// NamesNode has the paths of values that name the answering node, but only after writes. Each
	// replica may have stored its own name there, so they are left out of Rules.
	NamesNode []api.Path
	// AfterWrites has the further differences between nodes after writes, and Advice is the result of
	// its [api.Variation.Advice].
	AfterWrites api.Variation
	Advice      string
	// TooWide has the paths that were left out of Rules, since they would hide too much.
	TooWide []api.Path
	// Varies says that repeated reads differ in a way that no rule can cover.
	Varies bool
	// Follower says what a follower does with the read without its optional arguments. If it does not
	// answer that, AloneWith may have an argument with which it does.
	Follower  Follower
	AloneWith *Argument
}

func (r *Row) ignore(p api.Path) { r.Rules.Ignore = collect.AppendUnique(r.Rules.Ignore, p) }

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
	// Writes are sent in writeRounds rounds, or until writeTime has passed. creatingRounds follow.
	writeRounds, writeTime, creatingRounds = 60, 20 * time.Second, 2
	// Of each kind of read, readDraws are tried, and readsPerStatus with each status are kept.
	readDraws, readsPerStatus = 24, 5
)

// surveyor makes a survey.
type surveyor struct {
	Result
	clients   harness.Clients
	generator *api.Generator
	nodes     []string // the leader first
	hasLeader bool     // nodes[0] is known to lead
	rows      map[string]*Row
	addresses map[string]string // by node
	// arguments and the captured ids may be keys in responses.
	arguments, ids map[string]bool
	lengths        map[readPath]int // the most elements that a list had when its order was examined
	statuses       map[string]int   // by the ID of a read, its status after the writes
	glimpses       []glimpse
	comparer       *api.Comparer
}

// Run surveys the nodes of c that serve, and leaves all but one of them killed.
func Run(
	ctx context.Context, c cluster.Cluster, clients harness.Clients, d *api.Description,
	serving []sut.Node,
) (*Result, error) {
	rng := rand.New(rand.NewPCG(1, 1))
	s := &surveyor{clients: clients, generator: api.NewGenerator(d, rng), rows: map[string]*Row{},
		addresses: map[string]string{}, arguments: map[string]bool{}, ids: map[string]bool{},
		lengths: map[readPath]int{}, statuses: map[string]int{}, comparer: api.NewComparer()}
	s.Writes, s.Reads = s.addRows(d.Writes), s.addRows(d.Reads)
	for _, n := range serving {
		s.nodes = append(s.nodes, string(n.ID))
		s.addresses[string(n.ID)] = n.Addr.String()
	}
	s.hasLeader = s.findLeader(ctx, s.nodes)
	empty, err := s.lookAroundLeaderChange(ctx, c, s.emptyReads())
	if err != nil {
		return &s.Result, cmp.Or(ctx.Err(), err)
	}
	s.write(ctx, d, rng)
	var onEmpty []api.Path // what varies there, in any read
	for _, read := range empty.reads {
		row := s.rows[read.Name]
		row.Rules = row.Rules.With(s.learn(row.Rules, responsesIn(empty.views, read)))
		onEmpty = append(onEmpty, row.Rules.Ignore...)
	}
	if s.FatalWrite != nil {
		return &s.Result, ctx.Err()
	}
	wait.Sleep(ctx, d.Settle)
	reads := s.chooseReads(ctx)
	s.watch(ctx, reads)
	written, err := s.lookAroundLeaderChange(ctx, c, reads)
	if err != nil {
		return &s.Result, cmp.Or(ctx.Err(), err)
	}
	err = s.askAlone(ctx, c, written)
	s.compareNodes(empty, written, onEmpty)
	return &s.Result, cmp.Or(ctx.Err(), err)
}

func (s *surveyor) addRows(templates []api.Template) (rows []*Row) {
	for _, t := range templates {
		s.rows[t.Name] = &Row{Name: t.Name, refusals: map[string]int{}}
		rows = append(rows, s.rows[t.Name])
	}
	return rows
}

// send sends an operation to a node. Calls with different processes may overlap.
func (s *surveyor) send(ctx context.Context, op history.Op, node string, process int) history.Op {
	op.Process, op.Type, op.Node = history.Process(process), history.Invoke, node
	return s.clients.Do(ctx, op).Op
}

// count adds a completed operation to its row.
func (s *surveyor) count(done history.Op) {
	s.generator.Update(done) // a read may have IDs too
	result, _ := api.ResultOf(&done)
	s.comparer.Learn(&done, result, false)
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
			s.ids[api.Text(id)] = true
		}
	}
}

// write sends each write to the leader, in rounds, and as often as a run would. The last rounds
// only create objects, so that the reads find some.
func (s *surveyor) write(ctx context.Context, d *api.Description, rng *rand.Rand) {
	var round []*api.Template
	for i, t := range d.Writes {
		round = append(round, slices.Repeat([]*api.Template{&d.Writes[i]}, min(t.Weight, 4))...)
	}
	var lastDelivered *api.Request
	began := time.Now()
	for n := 0; n < writeRounds+creatingRounds; n++ {
		if n >= writeRounds || time.Since(began) >= writeTime {
			n = max(n, writeRounds)
			round = slices.DeleteFunc(round, func(t *api.Template) bool { return len(t.Captures) == 0 })
		}
		for _, i := range rng.Perm(len(round)) {
			r, ok := s.generator.Fill(round[i])
			if !ok || ctx.Err() != nil || n < writeRounds && s.generator.Skips(round[i]) {
				continue
			}
			done := s.send(ctx, r.Op(api.Write), s.nodes[0], 0)
			s.count(done)
			if done.Type != history.Fail {
				lastDelivered = &r
			}
			if done.Type != history.Ok && lastDelivered != nil && !s.leaderResponds(ctx) {
				s.FatalWrite = lastDelivered
				return
			}
		}
		s.examineLists(ctx, rng)
	}
}

// ask returns the response of a node to a read. ok is false unless the node answered it itself.
func (s *surveyor) ask(ctx context.Context, r api.Request, node string) (_ api.Response, ok bool) {
	done := s.send(ctx, r.CheckpointOp(), node, slices.Index(s.nodes, node))
	if node == s.nodes[0] {
		s.count(done)
	}
	result, _ := api.ResultOf(&done)
	return result.Response, done.Type == history.Ok && cmp.Or(done.ServedBy, node) == node
}
