package harness

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

func TestTimedAlarmsAreRecordedOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		patterns, err := logalarm.Of(nil)
		if err != nil {
			t.Fatal(err)
		}
		passed, began := 0, time.Now()
		r := newAlarmReader(patterns, func(sut.NodeID, []byte) { passed++ })
		w := newWatcher(nil, capability.Set{}, nil, func() time.Duration { return time.Since(began) })
		w.alarms = r.found
		w.start(t.Context(), nil, began)
		defer w.stop()
		for range 15 {
			r.read("n1", []byte(`Exception in thread "a" b.C`))
			r.read("n1", []byte("panic: judged from the log"))
			time.Sleep(100 * time.Millisecond)
		}
		synctest.Wait()
		if passed != 30 || len(w.out) != 2 {
			t.Fatalf("%d lines were passed on and %d recorded, want 30 and 2", passed, len(w.out))
		}
		const want = `{"pattern":"java-exception","line":"Exception in thread \"a\" b.C"}`
		for _, at := range []time.Duration{0, time.Second} {
			if op := <-w.out; op.F != "alarm" || op.Node != "n1" || op.Time != at ||
				string(op.Value) != want {
				t.Errorf("got %+v, want %s at %v", op, want, at)
			}
		}
	})
}

func TestAnAlarmDoesNotSuppressAnotherMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		patterns, err := logalarm.Of(nil)
		if err != nil {
			t.Fatal(err)
		}
		r := newAlarmReader(patterns, nil)
		for _, message := range []string{"gap at 1", "gap at 2", "no vote"} {
			r.read("n1", []byte(`Exception in thread "a" b.C: `+message))
		}
		if len(r.found) != 2 {
			t.Errorf("%d alarms were recorded, want one for each of the two messages", len(r.found))
		}
	})
}
