package provision

import (
	"errors"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestCommonPreparesProgramsOnce(t *testing.T) {
	var c Cache
	asked := 0
	find := func() (*Ready, error) {
		if asked++; asked == 1 {
			return nil, errors.New("not yet")
		}
		return &Ready{Image: "node"}, nil
	}
	one := Request{System: fake.New(fake.Behaviour{}), Source: sut.Source{Binary: "one"}}
	other := one
	other.Source.Binary = "other"
	for i, step := range []struct {
		q     Request
		asked int
		fails bool
	}{{one, 1, true}, {one, 2, false}, {one, 2, false}, {other, 3, false}, {one, 3, false}} {
		p, err := cached(&c, step.q.keyOf(step.q.source()), find)
		if asked != step.asked || (err != nil) != step.fails || err == nil && p.Image != "node" {
			t.Errorf("run %d: got %+v, %v, asked %d times, want %d", i+1, p, err, asked, step.asked)
		}
	}
}
