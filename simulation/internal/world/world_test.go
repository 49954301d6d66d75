package world

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestTimersAreCalledInOrder(t *testing.T) {
	w := New(1)
	var got []string
	note := func(name string) func() { return func() { got = append(got, name+" "+w.Now().String()) } }
	w.After(2*time.Second, note("b"))
	w.After(2*time.Second, note("c"))
	w.After(time.Hour, note("stopped")).Stop()
	w.After(time.Second, note("a"))
	for w.Skip() {
		w.CallDue()
	}
	if want := []string{"a 1s", "b 2s", "c 2s"}; !slices.Equal(got, want) || w.Now() != 2*time.Second {
		t.Errorf("got %q at %v, want %q", got, w.Now(), want)
	}
}

func TestAStreamDependsOnlyOnItsNameTheSeedAndTheBranches(t *testing.T) {
	draw := func(seed, branch uint64, others int) uint64 {
		w := New(seed)
		stream := w.Stream("link")
		for range others {
			w.Stream("disk").Uint64()
		}
		if branch != 0 {
			w.Branch(branch)
		}
		return stream.Uint64()
	}
	if draw(1, 0, 0) != draw(1, 0, 5) || draw(1, 2, 0) != draw(1, 2, 5) {
		t.Error("one stream has changed another")
	}
	all := []uint64{draw(1, 0, 0), draw(2, 0, 0), draw(1, 1, 0), draw(1, 2, 0), draw(2, 1, 0)}
	if slices.Sort(all); len(slices.Compact(all)) < 5 {
		t.Error("another seed or branch gave the same number")
	}
}

func TestNoSleepEndsEarly(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	w := New(1)
	c := w.NewClock(time.Hour)
	for range 10_000 {
		c.Set(c.Ahead(), 0.1+3*rng.Float64())
		w.Spend(time.Duration(rng.Int64N(int64(time.Second))))
		before, d := c.Read(), time.Duration(1+rng.Int64N(int64(time.Second)))
		if w.Spend(c.Takes(d)); c.Read()-before < d || c.Read()-before > d+10 {
			t.Fatalf("at the rate %v, a sleep of %v took %v", c.rate, d, c.Read()-before)
		}
	}
}
