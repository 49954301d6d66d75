package harness

import (
	"slices"
	"testing"
	"time"
)

// TestRefusedWorkersAreThrottled checks that refused workers get no more operations than
// served ones. Workers 0 and 1 are refused at once, and worker 2 is served in 10 ms.
func TestRefusedWorkersAreThrottled(t *testing.T) {
	q := workerQueue{total: 3, served: []int{0, 1, 2}}
	var got [3]int
	free := time.Duration(0) // when worker 2 is free
	for now := time.Duration(0); now < time.Second; now += time.Millisecond {
		if free == now && now > 0 {
			q.add(2, false)
		}
		i, _ := q.first(now)
		if i < 0 {
			continue
		}
		q.take(i, now)
		got[i]++
		if i == 2 {
			free = now + 10*time.Millisecond
		} else {
			q.add(i, true)
		}
	}
	if got[0] < 20 || got[0]+got[1] > 55 || got[2] < 85 {
		t.Errorf("got %v operations, want 50 for the first two and 90 for the last", got)
	}
}

func TestRefusedWorkersContinueWhenAllAreRefused(t *testing.T) {
	q := workerQueue{total: 2, refused: []int{0, 1}, nextRefused: time.Hour}
	var got []int
	for range 4 {
		i, _ := q.first(0)
		q.take(i, 0)
		got = append(got, i)
		q.add(i, true)
	}
	if want := []int{0, 1, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	q.total++
	if i, at := q.first(0); i != -1 || at != refusedPause {
		t.Errorf("with others at work: got worker %d at %v, want none before %v", i, at, refusedPause)
	}
}
