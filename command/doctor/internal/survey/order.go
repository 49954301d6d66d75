package survey

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

const (
	// A read is repeated orderRepeats times to see whether the order of a list varies. Go's maps swap
	// two elements only once in eight times.
	orderRepeats = 50
	// longList is the length from which a list that has kept its order is not examined again.
	longList = 4
)

// examineLists sends each kind of read to two nodes. If a response has a list that is longer than
// ever, it repeats that read, and adds a rule if the order keeps changing. Later writes may empty
// the list again. It also takes a [glimpse] of each status.
func (s *surveyor) examineLists(ctx context.Context, rng *rand.Rand) {
	for _, t := range s.generator.Reads {
		s.seekSuccess(ctx, &t)
		read, ok := s.generator.Fill(&t)
		for _, p := range t.Params {
			if p.Optional && rng.IntN(4) > 0 { // a filter shortens lists
				delete(read.Args, p.Name)
			}
		}
		// Only the leader may have what it sorts by.
		for i, node := range s.nodes[:min(len(s.nodes), 2)] {
			if !ok || i > 0 && s.generator.IsLeaderOnly(t.Name) {
				break
			}
			r, ok := s.ask(ctx, read, node)
			if ok && i == 0 {
				s.takeGlimpse(ctx, read, r)
			}
			if ok && s.hasLongerList(node, t.Name, r) {
				s.examineOrder(ctx, read, node)
			}
		}
	}
}

// hasLongerList notes the lengths of the lists in a response, and reports whether one has grown.
func (s *surveyor) hasLongerList(node, name string, r api.Response) (hasGrown bool) {
	var visit func(at api.Field, v any)
	visit = func(at api.Field, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, value := range v {
				visit(append(slices.Clip(at), key), value)
			}
		case []any:
			list, length := readPath{node, name, s.pathOf(at)}, min(len(v), longList)
			if length > max(s.lengths[list], 1) {
				s.lengths[list], hasGrown = length, true
			}
			for _, element := range v {
				visit(at, element)
			}
		}
	}
	var doc any
	_ = json.Unmarshal(r.Body, &doc) // a digest has no lists
	visit(nil, doc)
	return hasGrown
}

// readPath is a place in the responses of a node to a kind of read.
type readPath struct {
	node, name string
	path       api.Path
}

// examineOrder repeats a read. An order must change twice: a late write may change it once.
func (s *surveyor) examineOrder(ctx context.Context, read api.Request, node string) {
	row, changes := s.rows[read.Name], map[api.Path]int{}
	previous, _ := s.ask(ctx, read, node)
	for range orderRepeats {
		r, ok := s.ask(ctx, read, node)
		if !ok {
			return
		}
		for _, path := range s.learn(row.Rules, []api.Response{previous, r}).Unordered {
			if changes[path]++; changes[path] == 2 {
				row.Rules.Unordered = append(row.Rules.Unordered, path)
			}
		}
		previous = r
	}
}
