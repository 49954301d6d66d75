package servicelevel

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// slowGaps looks at every request for each interval between two successes.
func slowGaps(rs Requests) (gaps []timeline.Interval) {
	ends := []time.Duration{0, history.Never}
	for _, r := range rs.Where(func(r Request) bool { return r.Succeeded }) {
		ends = append(ends, r.To)
	}
	slices.Sort(ends)
	for i := range ends[1:] {
		between := timeline.Interval{From: ends[i], To: ends[i+1]}
		pending := rs.Where(func(r Request) bool { return r.Overlaps(between) })
		if gap := pending.Span().Intersect(between); gap.Length() > 0 {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

func TestGapsMatchASlowSearch(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		var rs Requests
		var c Converter
		for at := time.Duration(0); at < 60; at += time.Duration(rng.IntN(12)) {
			done := history.Op{F: "read", Type: []history.Type{history.Ok, history.Fail}[rng.IntN(2)],
				Time: at + time.Duration(1+rng.IntN(15))}
			rs = append(rs, c.Request(&done, at))
		}
		var got []timeline.Interval
		for gap := range rs.Gaps() {
			got = append(got, gap.Interval)
		}
		if want := slowGaps(rs); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}

func TestTheLongestOutageMayConcernOnlyWrites(t *testing.T) {
	for reads, want := range map[history.Type]Access{history.Ok: Writes, history.Fail: ""} {
		var rs Requests
		var c Converter
		for at := range time.Duration(40) {
			rs = append(rs, c.Request(&history.Op{F: "write", Type: history.Fail, Time: at + 1}, at),
				c.Request(&history.Op{F: "read", Type: reads, Time: at + 1}, at))
		}
		if got, of := rs.LongestOutage(); got.Length() != 40 || of.Access != want {
			t.Errorf("got %v of %q, want 40 of %q", got, of.Access, want)
		}
	}
}
