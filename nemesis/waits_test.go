package nemesis

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// slowElector is a system that takes 20 s to elect a leader.
type slowElector struct{ sut.System }

func (slowElector) ElectionTimeout() time.Duration { return 20 * time.Second }

func TestAFaultWaitsTwoElectionsAndOneBootForALeader(t *testing.T) {
	for boot, want := range map[time.Duration]string{time.Second: "40s", time.Minute: "1m40s"} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			env.System, env.Pace = slowElector{env.System}, cluster.Pace(boot)
			if _, err := kill(t.Context(), env, Step{Target: All}); err != nil {
				t.Fatal(err)
			}
			said := make(chan string, 1)
			time.AfterFunc(time.Second, func() { said <- env.waits.latest() })
			began := time.Now()
			if _, err := env.awaitLeader(t.Context()); !Skipped(err) ||
				time.Since(began).Round(time.Second).String() != want {
				t.Errorf("got %v after %v, want a skip after %s", err, time.Since(began), want)
			}
			during, after := <-said, env.waits.latest()
			if !strings.HasPrefix(during, "waiting up to "+want+" for a leader") || after != "" {
				t.Errorf("it says %q during a wait of %s, and %q after it", during, want, after)
			}
		})
	}
}

func TestAWaitAnnouncesNoMoreTimeThanItsStepHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l waitList
		ctx, endStep := l.begin(t.Context(), time.Minute, "the step")
		defer endStep()
		_, end := l.begin(ctx, time.Hour, "a node")
		defer end()
		if got := l.latest(); got != "waiting up to 1m for a node" {
			t.Errorf("got %q", got)
		}
	})
}
