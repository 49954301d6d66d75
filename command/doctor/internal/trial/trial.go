// Package trial finds out by trying how a store's own requests must look: which arguments the store
// accepts, where their IDs come from, which requests only read, and which harm the cluster. It
// notes all that in an [apidraft.Section].
//
// Trials go in rounds. A round sends each request to the leader until it is accepted once, with a
// new name and the latest IDs, and removes objects last. A refusal costs little and changes
// nothing, so a round can try many fillings on the same objects.
package trial

import (
	"cmp"
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

const (
	// Rounds end after idleRounds in which nothing was learned, after maxRounds, or when their time
	// is over: baseTime, and timePerRequest for each request.
	idleRounds, maxRounds    = 3, 20
	baseTime, timePerRequest = 25 * time.Second, 170 * time.Millisecond
)

// Trials tries the requests of a section, on as many clusters as that takes.
type Trials struct {
	// Harms has what requests have done to clusters, in that order.
	Harms []*Harm
	// IsComplete says that the trials have ended on a healthy cluster.
	IsComplete bool

	section  *apidraft.Section
	requests []*request
	byName   map[string]*request
	rng      *rand.Rand
	// round also numbers the names. lastNews is the latest round that has learned something.
	round, lastNews int
	timeLeft        time.Duration
	open            *Harm // the harm whose cause is not known yet
	// places has the source of the IDs that have worked at each [apidraft.Part.Place].
	places      map[string]apidraft.Source
	sourceWords map[apidraft.Source]map[string]bool
	session
}

// request is a request with the state of its trials.
type request struct {
	*apidraft.Request
	base apidraft.Filling // the filling that is varied; nil until the store accepts one
	// isMinimal says that base has no more parts than it needs. Only then are others added.
	isMinimal bool
	// pending has the changes of base that were neither accepted nor refused yet. doubts counts how
	// often a change was in a refused filling.
	pending []apidraft.Change
	doubts  map[apidraft.Change]int
	// wasRefused says that the request has had an ordinary refusal, and not only errors.
	wasRefused bool
	lastGist   string // of the latest response that was no success
	timeouts   int
	// barren counts the searches in a row that have met no new refusal. gists has the known ones,
	// and furthest is the filling that got the latest of those.
	furthest  apidraft.Filling
	barren    int
	gists     map[string]bool
	isHarmful bool
	effect
}

// New returns the trials of a section.
func New(section *apidraft.Section) *Trials {
	t := &Trials{section: section, byName: map[string]*request{}, rng: rand.New(rand.NewPCG(1, 1)),
		timeLeft: baseTime + time.Duration(len(section.Requests))*timePerRequest,
		places:   map[string]apidraft.Source{}, sourceWords: map[apidraft.Source]map[string]bool{}}
	for _, r := range section.Requests {
		t.byName[r.Name] = &request{Request: r, doubts: map[apidraft.Change]int{},
			gists: map[string]bool{}}
		t.requests = append(t.requests, t.byName[r.Name])
	}
	return t
}

// Continue goes on with the trials on a new cluster, whose clients use
// [apidraft.Section.TrialText]. nodes are those that serve. It returns false if a request has
// harmed the cluster, so that the trials need another.
func (t *Trials) Continue(
	ctx context.Context, c cluster.Cluster, clients harness.Clients, nodes []sut.Node,
) (isDone bool) {
	t.session = session{cluster: c, clients: clients,
		ids: map[apidraft.Source]json.RawMessage{}, origins: map[string]origin{}}
	t.begin(ctx, nodes)
	if t.open != nil && !t.findCause(ctx) {
		return false
	}
	hasNews := func() bool { return t.round-t.lastNews < idleRounds && t.round < maxRounds }
	for t.goesOn(ctx) && (t.round == t.firstRound || hasNews() && t.timeLeft > 0) {
		began := time.Now()
		t.makeRound(ctx, func(r *request) {
			// A request that has not had its turn still gets one.
			t.improve(ctx, r, time.Since(began) < t.timeLeft)
		})
		t.timeLeft -= time.Since(began)
	}
	t.findEffects(ctx)
	t.checkAfterDelay(ctx)
	t.IsComplete = t.harm == nil
	return t.IsComplete || !t.suspect()
}

// goesOn reports whether the cluster can take another request.
func (t *Trials) goesOn(ctx context.Context) bool { return ctx.Err() == nil && t.harm == nil }

// makeRound calls try for each request. Writes come before reads, and removals last. Writes that
// the store has accepted come before the others, which may need their objects. Every other round
// shuffles them, since one may undo what another needs.
func (t *Trials) makeRound(ctx context.Context, try func(*request)) {
	order := slices.Clone(t.requests)
	if t.round%2 == 1 {
		t.rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	}
	depths := map[*request]int{}
	for _, r := range order {
		depths[r] = t.depthOf(r, maxDepth)
	}
	slices.SortStableFunc(order, func(a, b *request) int {
		if a.Removes() && b.Removes() {
			return depths[b] - depths[a]
		}
		return cmp.Or(collect.FalseFirst(a.Removes(), b.Removes()),
			collect.FalseFirst(a.IsRead, b.IsRead), collect.FalseFirst(a.base == nil, b.base == nil),
			depths[a]-depths[b])
	})
	for _, r := range order {
		if t.goesOn(ctx) && !r.isHarmful {
			try(r)
		}
	}
	if t.goesOn(ctx) {
		t.checkAll(ctx)
		t.round++
	}
}

// maxDepth bounds [Trials.depthOf], since requests may need each other's IDs.
const maxDepth = 4

// depthOf returns how many objects seem to lie above the one that a request is about.
func (t *Trials) depthOf(r *request, limit int) (depth int) {
	f := r.base
	if f == nil {
		f = r.Start()
	}
	inPath, changes := 0, slices.Clone(r.pending)
	for p, c := range f {
		if changes = append(changes, apidraft.Change{Choice: c}); p.IsInPath() {
			inPath++
		}
	}
	for _, c := range changes {
		if supplier := t.byName[c.Choice.ID.Request]; supplier != nil && supplier != r && limit > 0 {
			depth = max(depth, 1+t.depthOf(supplier, limit-1))
		}
	}
	return max(depth, inPath)
}

// improve gives a request its turn in a round.
func (t *Trials) improve(ctx context.Context, r *request, hasTime bool) {
	switch {
	case r.base != nil && t.vary(ctx, r):
	case !hasTime:
		t.search(ctx, r, 1)
	case r.base != nil:
		t.search(ctx, r, sourcesPerLeaf)
	default:
		t.search(ctx, r, max(triesPerRound>>r.barren, minTries))
	}
}
