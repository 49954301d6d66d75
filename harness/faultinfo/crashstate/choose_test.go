package crashstate

import (
	"slices"
	"testing"
)

func offer(c *Chooser[int], x Candidate, state int) (captured bool) {
	c.Offer(x, func() (int, bool) {
		captured = true
		return state, true
	})
	return captured
}

func takeAll(c *Chooser[int]) (all []int) {
	for state, _, ok := c.Take(); ok; state, _, ok = c.Take() {
		all = append(all, state)
	}
	return all
}

func TestARarePointComesBeforeNewCircumstancesOfAUsualPoint(t *testing.T) {
	const usual, rare = 1, 2
	c := NewChooser[int](Tried{usual: 50}, 1)
	for i := range 1000 {
		offer(c, Candidate{CoarseKey: usual, FineKey: Key(100 + i)}, usual)
	}
	offer(c, Candidate{CoarseKey: rare, FineKey: 3}, rare)
	if got, want := takeAll(c), []int{rare, usual, usual}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPreferredStatesComeFirstHoweverOftenTheyWereTried(t *testing.T) {
	c := NewChooser[int](Tried{1: 1000, 2: 1000}, 1)
	for i := range 100 {
		offer(c, Candidate{CoarseKey: Key(100 + i), FineKey: Key(200 + i)}, 0)
		offer(c, Candidate{CoarseKey: 1, FineKey: 2, Preferred: true}, 1)
	}
	got := takeAll(c)
	if len(got) != maxKept || slices.Index(got, 0) != preferredVariants {
		t.Errorf("got %v, want %d preferred states, and then others", got, preferredVariants)
	}
}

func TestFewOfManyEqualCallsAreCapturedAndLateCallsHaveAChance(t *testing.T) {
	const calls, seeds = 1000, 100
	captures, late := 0, 0
	for seed := range uint64(seeds) {
		c := NewChooser[int](nil, seed)
		for i := range calls {
			if offer(c, Candidate{CoarseKey: 1, FineKey: 2}, i) {
				captures++
			}
		}
		late += takeAll(c)[0] / (calls / 2)
	}
	if captures > 10*seeds || late < seeds/3 || late > 2*seeds/3 {
		t.Errorf("%d captures, and %d of %d kept states from the second half", captures, late, seeds)
	}
}

func TestTriedForgetsRareKeysWhenItIsFull(t *testing.T) {
	all, more := Tried{0: 8}, Tried{}
	for i := range maxTried {
		more[Key(1+i)] = 1
	}
	if all.Add(more); len(all) != 1 || all[0] != 4 {
		t.Errorf("%d keys are left, and the frequent key has the count %d", len(all), all[0])
	}
}
