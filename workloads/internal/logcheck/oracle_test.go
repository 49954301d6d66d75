package logcheck

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// The random histories append the messages 1 to messageCount, and use the offsets below slotCount.
const messageCount, slotCount = 3, 5

// slots is a log: the message at each offset, or 0 for a gap.
type slots [slotCount]int

// from returns the entries of the log from an offset on.
func (s slots) from(offset int) [][2]int {
	entries := [][2]int{}
	for ; offset < slotCount; offset++ {
		if s[offset] != 0 {
			entries = append(entries, [2]int{offset, s[offset]})
		}
	}
	return entries
}

// sample is a small history. The append of message m is appends[m-1].
type sample struct {
	appends []sampleAppend
	reads   []sampleRead
}

type sampleAppend struct {
	outcome          history.Type
	from, to, offset int // offset is -1 if the response has none
}

type sampleRead struct {
	from, to, offset int // offset is -1 for a final read
	entries          [][2]int
}

// explains reports whether a correct store with this log could have produced the history. It stores
// each message as early as possible, which leaves the most room for all responses.
func (s slots) explains(h sample, allowsDuplicates bool) bool {
	var storedAt [slotCount]int
	copies, now := map[int][]int{}, 0
	for _, e := range s.from(0) {
		now = max(now, h.appends[e[1]-1].from)
		storedAt[e[0]], copies[e[1]] = now, append(copies[e[1]], e[0])
	}
	for i, a := range h.appends {
		offsets := copies[i+1]
		isAcknowledged := func(offset int) bool {
			return (a.offset < 0 || a.offset == offset) && storedAt[offset] <= a.to
		}
		if len(offsets) > 1 && !allowsDuplicates || a.outcome == history.Fail && len(offsets) > 0 ||
			a.outcome == history.Ok && !slices.ContainsFunc(offsets, isAcknowledged) {
			return false
		}
	}
	for _, r := range h.reads {
		rest, n := s.from(max(r.offset, 0)), len(r.entries)
		if n > len(rest) || !slices.Equal(r.entries, rest[:n]) || r.offset < 0 && n < len(rest) ||
			n > 0 && storedAt[rest[n-1][0]] > r.to {
			return false
		}
	}
	return true
}

// isValid tries every log.
func (h sample) isValid(allowsDuplicates bool) bool {
	for s := (slots{}); !s.explains(h, allowsDuplicates); {
		i := 0
		for ; i < slotCount && s[i] == messageCount; i++ {
			s[i] = 0
		}
		if i == slotCount {
			return false
		}
		s[i]++
	}
	return true
}

// randomSample returns the history of a random log, in which a few responses come from other logs.
func randomSample(rng *rand.Rand) (h sample) {
	var truth slots
	for m, offset := range rng.Perm(slotCount)[:rng.IntN(messageCount+2)] {
		truth[offset] = m%messageCount + 1
	}
	view := func() slots {
		s := truth
		if rng.IntN(8) == 0 {
			s[rng.IntN(slotCount)] = rng.IntN(messageCount + 1)
		}
		return s
	}
	for m := 1; m <= messageCount; m++ {
		s := view()
		a := sampleAppend{history.Ok, rng.IntN(6), 0, slices.Index(s[:], m)}
		a.to = a.from + 1 + rng.IntN(8)
		switch {
		case a.offset < 0 && rng.IntN(8) > 0, rng.IntN(30) == 0:
			a.outcome = history.Fail
		case rng.IntN(4) == 0:
			a.outcome = history.Info
		case rng.IntN(3) == 0:
			a.offset = -1
		}
		h.appends = append(h.appends, a)
	}
	for range rng.IntN(4) {
		r := sampleRead{from: rng.IntN(12), offset: rng.IntN(slotCount)}
		r.to, r.entries = r.from+1+rng.IntN(3), view().from(r.offset)
		r.entries = r.entries[:rng.IntN(len(r.entries)+1)]
		switch rng.IntN(20) {
		case 0:
			slices.Reverse(r.entries)
		case 1:
			r.offset = rng.IntN(slotCount)
		}
		h.reads = append(h.reads, r)
	}
	if rng.IntN(4) > 0 {
		h.reads = append(h.reads, sampleRead{finalAt + 1, finalAt + 2, -1, view().from(0)})
	}
	return h
}

func (h sample) calls() (calls []call) {
	for i, a := range h.appends {
		c := call{f: "append", argument: fmt.Sprint(i + 1), outcome: a.outcome, from: a.from, to: a.to}
		if a.outcome == history.Ok && a.offset >= 0 {
			c.response = fmt.Sprintf(`{"offset":%d}`, a.offset)
		}
		calls = append(calls, c)
	}
	for _, r := range h.reads {
		response, _ := json.Marshal(r.entries) // integers always encode
		c := call{f: "read", response: string(response), outcome: history.Ok, from: r.from, to: r.to}
		if r.offset >= 0 {
			c.argument = fmt.Sprintf(`{"from":%d}`, r.offset)
		}
		calls = append(calls, c)
	}
	return calls
}

// With a final read the checkers are exact. Without it, they report only real violations.
func TestCheckersAgreeWithBruteForce(t *testing.T) {
	counts := map[check.Validity]int{}
	for seed := range uint64(20_000) {
		h, allowsDuplicates := randomSample(rand.New(rand.NewPCG(seed, 0))), seed%2 == 0
		checkers := []check.Checker{Checker, Duplicates}
		if allowsDuplicates {
			checkers = checkers[:1]
		}
		v := judge(t, &check.Input{History: historyOf(h.calls())}, checkers...)
		counts[v.Validity]++
		hasFinalRead := len(h.reads) > 0 && h.reads[len(h.reads)-1].offset < 0
		isValid := h.isValid(allowsDuplicates)
		saysInvalid := v.Validity == check.Invalid
		if isValid == saysInvalid && (isValid || hasFinalRead) {
			t.Fatalf("seed %d: got %v (%s), but brute force says valid=%t\n%+v", seed, v.Validity,
				v.Results[0].Reason, isValid, h)
		}
	}
	if counts[check.Valid] < 2000 || counts[check.Invalid] < 2000 {
		t.Errorf("the samples are one-sided: %v", counts)
	}
}
