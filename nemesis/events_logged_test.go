package nemesis

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// logging is a system without a trace, whose logs have events.
type logging struct {
	sut.System
	events sut.LogEvents
}

func (l logging) LogEvents() sut.LogEvents { return l.events }

func TestLogEventsChangeOnlyThePlansOfSystemsThatHaveThem(t *testing.T) {
	store := fake.New(fake.Behaviour{})
	const outside = " leader_changed disk_sync large_transfer new_connection"
	for _, c := range []struct {
		system sut.System
		want   string
	}{
		{store, "first_commit first_commit stepped_down truncate installing snapshot config" + outside},
		{logging{System: store}, "stepped_down" + outside},
		{logging{store, sut.LogEvents{Library: "go.etcd.io/raft"}},
			"stepped_down truncate installing config" + outside + " snapshot_sent"},
		{logging{store, sut.LogEvents{Patterns: map[string]string{"snapshot_sent": "sending"}}},
			"stepped_down" + outside + " snapshot_sent"},
	} {
		want := strings.Fields("become_leader become_leader " + c.want)
		if got := triggerEventsOf(c.system); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestAStepWaitsForALineOfAnOrdinaryLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.Events = &Events{} // receives no traces
		env.System = logging{env.System, sut.LogEvents{Library: "hashicorp/raft"}}
		if _, err := New(env, Schedule{}, 0, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
		if _, err := env.listen(t.Context(), "commit"); !Skipped(err) {
			t.Errorf("an event without a pattern: got %v, want a skip", err)
		}
		wait, err := env.listen(t.Context(), "truncate")
		if err != nil {
			t.Fatal(err)
		}
		env.Events.Feed("n1", []byte("raft: entering leader state"))
		env.Events.Feed("n2", []byte("raft: clearing log suffix: from=7 to=9"))
		if ev, ok := wait(t.Context()); !ok || ev.Name != "truncate" || ev.Node != "n2" {
			t.Errorf("got %+v, %v; want the truncation of n2", ev, ok)
		}
		if env.Events.hasTrace() {
			t.Error("the log was taken for a trace")
		}
		env.System = logging{env.System, sut.LogEvents{Library: "raft"}}
		if _, err := New(env, Schedule{}, 0, slog.New(slog.DiscardHandler)); err == nil {
			t.Error("an unknown library was accepted")
		}
	})
}
