package api

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/history"
)

const (
	// One in readOneIn operations is a read. Few are needed: only reads at checkpoints are compared.
	readOneIn = 5
	// Most arguments come from the last maxWorkingIDs IDs that worked, so that requests collide.
	maxWorkingIDs = 4
	// A write that keeps being refused is sent only once in 1+rareRatio times that it is chosen.
	rareRatio = 8
	// After maxTries choices that cannot be sent, writes that [NewGenerator] left out are used too.
	maxTries = 200
	// They are also used once maxUnaccepted writes in a row were not accepted.
	maxUnaccepted = 25
	// maxReadsPerTemplate bounds the reads of one kind at a checkpoint.
	maxReadsPerTemplate = 24
	// maxRecent is the number of accepted writes among which [Generator.Likely] chooses.
	maxRecent = 16
)

// Generator chooses the requests of a run. One goroutine uses it.
type Generator struct {
	*Description
	// OnlyReads leaves out the random writes, for a plan whose steps have the writes.
	OnlyReads bool
	// LastRead may name a read. Checkpoints then skip the reads that follow it in the description, and
	// send those before it with only one combination of arguments.
	LastRead string
	rng      *rand.Rand
	writes   []*Template                  // each as often as its weight in this run
	captured map[string][]json.RawMessage // by pool, the oldest first
	working  map[string][]json.RawMessage // the IDs that have been in no refused request lately
	unique   int                          // the last value of [UniquePool]
	answered map[string]bool              // the reads that were answered without arguments
	refusals map[string]int               // by name, how often in a row a request was refused
	// isAccepting says that a write has been accepted, and unaccepted counts the writes since then.
	isAccepting bool
	unaccepted  int
	recent      []Request // the latest accepted writes, the newest last
	// repeat is a write that a node has just not accepted. It is sent once more, since another node
	// may accept it. repeated is the ID of the latest such write.
	repeat   *Request
	repeated string
}

// NewGenerator returns a generator with random weights, so that some runs build up a large state,
// and other runs keep it nearly empty. It leaves out a random subset of the writes. Otherwise one
// write might always undo the damage of another, and a bug in one write might hide the others.
func NewGenerator(d *Description, rng *rand.Rand) *Generator {
	g := &Generator{Description: d, rng: rng, captured: map[string][]json.RawMessage{},
		working: map[string][]json.RawMessage{}, answered: map[string]bool{},
		refusals: map[string]int{}}
	for i := range d.Writes {
		t := &d.Writes[i]
		if rng.IntN(2+2*t.Weight) > 0 {
			g.writes = append(g.writes, slices.Repeat([]*Template{t}, t.Weight<<rng.IntN(3))...)
		}
	}
	return g
}

// ChooseAll adds the writes that [NewGenerator] has left out, for a run that no other run makes up
// for.
func (g *Generator) ChooseAll() {
	for i := range g.Writes {
		if t := &g.Writes[i]; !slices.Contains(g.writes, t) {
			g.writes = append(g.writes, slices.Repeat([]*Template{t}, t.Weight)...)
		}
	}
}

// Chooses reports whether the named write is among those that the generator has not left out.
func (g *Generator) Chooses(name string) bool {
	return len(g.writes) == 0 ||
		slices.ContainsFunc(g.writes, func(t *Template) bool { return t.Name == name })
}

// Sent returns the names of the requests that have been sent, in any order.
func (g *Generator) Sent() []string { return slices.Collect(maps.Keys(g.refusals)) }

// Next returns the next operation.
func (g *Generator) Next() history.Op {
	if g.OnlyReads {
		return g.nextRead()
	}
	if r := g.repeat; r != nil {
		g.repeat = nil
		g.repeated = r.ID()
		return r.Op(Write)
	}
	if g.rng.IntN(readOneIn) == 0 {
		if r, ok := g.Fill(&g.Reads[g.rng.IntN(len(g.Reads))]); ok {
			return r.Op(Read)
		}
	}
	for try := 0; ; try++ { // a valid description has a write that needs no captured ID
		// While no write is accepted, choose among all writes: an empty or a full store may accept only
		// one that was left out, and the others may need the ID that it returns.
		t := &g.Writes[g.rng.IntN(len(g.Writes))]
		if g.isAccepting && len(g.writes) > 0 && try < maxTries {
			t = g.writes[g.rng.IntN(len(g.writes))]
		}
		if g.Skips(t) {
			continue
		}
		if r, ok := g.Fill(t); ok {
			return r.Op(Write)
		}
	}
}

// Skips reports whether a write that was chosen is left out this time. One that keeps being refused
// is sent less often.
func (g *Generator) Skips(t *Template) bool {
	return g.rng.IntN(1+min(g.refusals[t.Name], rareRatio)) > 0
}

func (g *Generator) nextRead() history.Op {
	for _, i := range g.rng.Perm(len(g.Reads)) {
		if r, ok := g.Fill(&g.Reads[i]); ok {
			return r.Op(Read)
		}
	}
	r := Request{Name: g.Reads[0].Name, Args: map[string]json.RawMessage{}}
	// No ID is known yet, so make one up. Even a refusal shows that the node serves.
	for _, p := range g.Reads[0].Params {
		r.Args[p.Name] = encode(1)
	}
	return r.Op(Read)
}

// Update learns from a completed operation.
func (g *Generator) Update(done history.Op) {
	result, ok := ResultOf(&done)
	wasSent := done.Node != ""
	if !ok || !wasSent {
		return
	}
	accepted := done.Type == history.Ok && !result.Refused
	g.updateIDs(result, accepted)
	if result.Refused {
		g.refusals[result.Name]++
	} else {
		g.refusals[result.Name] = 0
	}
	switch {
	case done.F == Read:
		if accepted && len(result.Args) == 0 {
			g.answered[result.Name] = true
		}
	case accepted:
		g.isAccepting, g.unaccepted = true, 0
		g.recent = append(g.recent[max(len(g.recent)+1-maxRecent, 0):], result.Request)
	default:
		g.unaccepted++
		g.isAccepting = g.isAccepting && g.unaccepted < maxUnaccepted
		if done.F == Write && done.Type != history.Ok && g.rng.IntN(2) == 0 {
			g.Repeat(result.Request)
		}
	}
}

// Repeat makes the write that has just ended the next operation, unless it is the latest that
// was repeated.
func (g *Generator) Repeat(r Request) {
	if r.ID() != g.repeated {
		g.repeat = &r
	}
}

// Likely returns a write that the store would probably accept: one like a write that it has lately
// accepted. Half of them have a unique number if any had, since reads can best show whether such a
// write was lost or applied twice.
func (g *Generator) Likely() (r Request, ok bool) {
	var latest, withUnique []Request // of each kind
	for _, w := range slices.Backward(g.recent) {
		if slices.ContainsFunc(latest, func(other Request) bool { return other.Name == w.Name }) {
			continue
		}
		if latest = append(latest, w); w.Args[UniquePool] != nil {
			withUnique = append(withUnique, w)
		}
	}
	if withUnique != nil && g.rng.IntN(2) == 0 {
		latest = withUnique
	}
	if latest == nil {
		return r, false
	}
	r = latest[g.rng.IntN(len(latest))]
	if r.Args[UniquePool] == nil { // the same arguments would mostly change nothing
		return g.Fill(new(g.templateOf(r.Name)))
	}
	r.Args = maps.Clone(r.Args)
	r.Args[UniquePool] = g.draw(UniquePool)
	return r, true
}

// updateIDs adds the IDs that a request has captured, and records whether its own IDs have worked.
func (g *Generator) updateIDs(result Result, accepted bool) {
	for pool, ids := range result.Captured {
		for _, id := range ids {
			if !contains(g.captured[pool], id) {
				g.captured[pool] = append(g.captured[pool], id)
				g.setWorking(pool, id, true)
			}
		}
	}
	for _, p := range g.templateOf(result.Name).Params {
		if id := result.Args[p.Name]; contains(g.captured[p.Pool], id) {
			g.setWorking(p.Pool, id, accepted)
		}
	}
}

// MustBeAnswered reports whether the read r has succeeded before and has no arguments. A missing
// object then cannot explain an error.
func (g *Generator) MustBeAnswered(r Request) bool { return len(r.Args) == 0 && g.answered[r.Name] }

// setWorking records whether the latest request with an ID was accepted.
func (g *Generator) setWorking(pool string, id json.RawMessage, works bool) {
	ids := slices.DeleteFunc(g.working[pool],
		func(other json.RawMessage) bool { return slices.Equal(other, id) })
	if works {
		ids = append(ids, id)
	}
	g.working[pool] = ids[max(len(ids)-maxWorkingIDs, 0):]
}

func contains(all []json.RawMessage, v json.RawMessage) bool {
	return slices.ContainsFunc(all, func(other json.RawMessage) bool { return slices.Equal(other, v) })
}

// Fill chooses the arguments of a request. ok is false if it needs an ID, and none is known yet.
func (g *Generator) Fill(t *Template) (r Request, ok bool) {
	r = Request{Name: t.Name, Args: map[string]json.RawMessage{}}
	for _, p := range t.Params {
		arg := g.draw(p.Pool)
		isLeftOut := p.Optional && (arg == nil || g.rng.IntN(2) == 0)
		if isLeftOut {
			continue
		}
		if arg == nil {
			return r, false
		}
		r.Args[p.Name] = arg
	}
	return r, true
}

// draw returns a value of a pool, or nil if the pool is empty. IDs stay in their pool when their
// objects are deleted.
func (g *Generator) draw(pool string) json.RawMessage {
	if pool == UniquePool {
		g.unique++
		return encode(g.unique)
	}
	listed, ids := g.Pools[pool], g.captured[pool]
	var from []json.RawMessage
	// Of ten draws, two take a listed value, one a future ID, one any captured ID, and one a recent
	// ID. The rest take an ID that has worked lately.
	switch choice := g.rng.IntN(10); {
	case len(ids) == 0, choice < 2 && len(listed) > 0:
		from = listed
	case choice == 2:
		return successor(ids[len(ids)-1], 1+g.rng.IntN(3))
	case choice == 3:
		from = ids
	case choice == 4, len(g.working[pool]) == 0:
		from = ids[max(len(ids)-maxWorkingIDs, 0):]
	default:
		from = g.working[pool]
	}
	if len(from) == 0 {
		return nil
	}
	return from[g.rng.IntN(len(from))]
}

// endsWithNumber matches an ID such as 7 or "job-7".
var endsWithNumber = regexp.MustCompile(`^((?:".*?)?)([1-9]\d{0,8})("?)$`)

// successor returns the ID that a counter would give n objects later, which probably does not exist
// yet. It returns an ID of another form unchanged.
func successor(id json.RawMessage, n int) json.RawMessage {
	parts := endsWithNumber.FindStringSubmatch(string(id))
	if parts == nil {
		return id
	}
	number, _ := strconv.Atoi(parts[2]) // it has at most nine digits
	if next := json.RawMessage(parts[1] + strconv.Itoa(number+n) + parts[3]); json.Valid(next) {
		return next
	}
	return id
}

// CheckpointReads returns the reads of a checkpoint: each read with every combination of arguments,
// or with a sample of them. The result changes only when an ID is captured.
func (g *Generator) CheckpointReads() (all []Request) {
	last := slices.IndexFunc(g.Reads, func(t Template) bool { return t.Name == g.LastRead })
	for i, t := range g.Reads {
		// The run's own random numbers would give each checkpoint another sample.
		rng := rand.New(rand.NewPCG(uint64(i), 0))
		reads := []Request{{Name: t.Name, Args: map[string]json.RawMessage{}}}
		for _, p := range t.Params {
			reads = g.withEachArgument(reads, p)
			if len(reads) > maxReadsPerTemplate {
				rest := reads[1:] // the first read has no optional argument, so it returns the most
				rng.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
				reads = reads[:maxReadsPerTemplate]
			}
		}
		if i < last {
			reads = reads[:min(len(reads), 1)]
		}
		if all = append(all, reads...); i == last {
			break
		}
	}
	return all
}

// withEachArgument returns each of the reads with each value of a further parameter.
func (g *Generator) withEachArgument(reads []Request, p Param) (all []Request) {
	if p.Optional {
		all = reads
	}
	values := slices.Clone(g.Pools[p.Pool])
	for _, id := range g.captured[p.Pool] {
		if !contains(g.Pools[p.Pool], id) {
			values = append(values, id)
		}
	}
	for _, value := range values {
		for _, r := range reads {
			r.Args = maps.Clone(r.Args)
			r.Args[p.Name] = value
			all = append(all, r)
		}
	}
	return all
}
