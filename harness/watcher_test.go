package harness

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

func TestSettled(t *testing.T) {
	type statuses = map[sut.NodeID]sut.Status
	for _, c := range []struct {
		name             string
		all              statuses
		leaderless       bool
		agree, quiescent bool
	}{
		{"all know the same leader", statuses{
			"n1": {Leader: "n1", Term: 2}, "n2": {Leader: "n1", Term: 2}},
			false, true, true},
		{"one has applied less", statuses{"n1": {Leader: "n1", Applied: 5, Commit: 5},
			"n2": {Leader: "n1", Applied: 4, Commit: 5}}, false, true, false},
		{"one knows another", statuses{"n1": {Leader: "n1"}, "n2": {Leader: "n2"}}, false, false, false},
		{"one is silent", statuses{"n1": {Leader: "n1"}}, false, false, false},
		{"no node knows a leader", statuses{"n1": {}, "n2": {}}, false, false, false},
		{"the system reports no leader", statuses{"n1": {}, "n2": {}}, true, true, true},
		{"the system reports no leader, and one is silent", statuses{"n1": {}}, true, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			agree, quiescent := agreement(c.all, 2, &capability.Set{Leaderless: c.leaderless}, "")
			if agree != c.agree || quiescent != c.quiescent {
				t.Errorf("got %v %v, want %v %v", agree, quiescent, c.agree, c.quiescent)
			}
		})
	}
}

// refusing is a Clients whose status requests fail.
type refusing struct{ Clients }

var errRefused = errors.New("refused")

func (refusing) Status(context.Context, sut.NodeID) (sut.Status, error) {
	return sut.Status{}, errRefused
}

func TestWatcherKeepsErrorsOfSilentNodes(t *testing.T) {
	w := newWatcher(refusing{}, capability.Set{}, []sut.Node{{ID: "n1"}}, nil)
	ctx, cancel := context.WithCancel(t.Context())
	if all := w.pollAll(ctx, ""); len(all) > 0 || !errors.Is(w.statusErrors("")["n1"], errRefused) {
		t.Errorf("got %v, because of %v", all, w.statusErrs)
	}
	cancel()
	delete(w.statusErrs, replica{node: "n1"})
	if w.pollAll(ctx, ""); w.statusErrs[replica{node: "n1"}] != nil {
		t.Errorf("after the end: %v", w.statusErrs)
	}
}

func TestLastWordsOutlastTheWatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher(refusing{}, capability.Set{}, nil, func() time.Duration { return 0 })
		w.lastLogLines = func(cluster.Exit) []string { return []string{"the log is damaged"} }
		exits := make(chan cluster.Exit)
		w.start(t.Context(), exits, time.Now())
		exits <- cluster.Exit{Node: "n1", Code: 1}
		w.stop()
		var seen []string
		for range len(w.out) {
			seen = append(seen, (<-w.out).F)
		}
		if want := []string{"exit", history.LastWords}; !slices.Equal(seen, want) {
			t.Errorf("the watcher passed on %v, want %v", seen, want)
		}
	})
}

func TestLastWordsEndWithTheReasonAndNotWithTheTrace(t *testing.T) {
	lines := []string{`{"seq":1,"ev":"start"}`, "no leader was found", `{"seq":2,"ev":"stop"}`}
	if got := withoutTrailingTrace(lines); !slices.Equal(got, lines[:2]) {
		t.Errorf("got %q, want %q", got, lines[:2])
	}
}

// delayedClients is a Clients whose nodes each respond after their own delay.
type delayedClients struct {
	Clients
	after map[sut.NodeID]time.Duration
	began time.Time
}

func (u delayedClients) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	select {
	case <-time.After(u.after[id]):
		return sut.Status{ID: id, Term: uint64(time.Since(u.began) / time.Second)}, nil
	case <-ctx.Done():
		return sut.Status{}, ctx.Err()
	}
}

func TestSlowAndPausedNodesDoNotDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		clients := delayedClients{began: began, after: map[sut.NodeID]time.Duration{
			"quick": 0, "slow": 1500 * time.Millisecond, "paused": time.Hour}}
		w := newWatcher(clients, capability.Set{},
			[]sut.Node{{ID: "quick"}, {ID: "slow"}, {ID: "paused"}},
			func() time.Duration { return time.Since(began) })

		ctx, cancel := context.WithTimeout(t.Context(), 9500*time.Millisecond)
		defer cancel()
		w.run(ctx, nil, began)
		close(w.out)
		heard := map[string]int{} // each node's term changes every second
		for op := range w.out {
			heard[op.Node]++
		}
		if heard["quick"] != 10 || heard["slow"] < 5 || heard["paused"] != 0 {
			t.Errorf("status changes by node: %v", heard)
		}
	})
}

func TestOneIndexOfASystemFileShowsQuiescence(t *testing.T) {
	for _, c := range []struct {
		a, b sut.Status
		want bool
	}{
		{sut.Status{Applied: 5}, sut.Status{Applied: 5}, true},
		{sut.Status{Commit: 5}, sut.Status{Commit: 5}, true},
		{sut.Status{Commit: 5}, sut.Status{Commit: 6}, false},
		{sut.Status{Applied: 5, Commit: 6}, sut.Status{Applied: 5, Commit: 6}, false},
	} {
		_, got := agreement(map[sut.NodeID]sut.Status{"n1": c.a, "n2": c.b}, 2,
			&capability.Set{Described: true, Leaderless: true}, "")

		if got != c.want {
			t.Errorf("%+v and %+v: got %v", c.a, c.b, got)
		}
	}
}

func TestAgreementComparesOnlyWhatNodesReport(t *testing.T) {
	for _, c := range []struct {
		name             string
		third            sut.Status
		agree, quiescent bool
	}{
		{"followers report no term", sut.Status{Leader: "n1"}, true, true},
		{"a follower reports another term", sut.Status{Leader: "n1", Term: 1}, false, false},
		{"a field cannot be parsed yet", sut.Status{Leader: "n1", Unparsed: "term"}, true, false},
	} {
		all := map[sut.NodeID]sut.Status{"n1": {Leader: "n1", Term: 2}, "n2": {Leader: "n1"},
			"n3": c.third}
		agree, quiescent := agreement(all, 3, &capability.Set{}, "")
		if agree != c.agree || quiescent != c.quiescent {
			t.Errorf("%s: got %v %v, want %v %v", c.name, agree, quiescent, c.agree, c.quiescent)
		}
	}
}
