package harness

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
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

func TestAlarmsOfFilesAreRecordedOnceAndApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		patterns, err := logalarm.Of(nil)
		if err != nil {
			t.Fatal(err)
		}
		r := newAlarmReader(patterns, nil)
		const java, rust = `Exception in thread "a" b.C`, "thread 'raft' panicked at log.rs:9:5:"
		r.read("n1", []byte(java))
		for _, l := range [][2]string{{"a", java}, {"a", rust}, {"b", "WARNING: DATA RACE"},
			{"b", rust}, {"b", "boom"}, {"a", "boom"}} {
			r.readFile("n1", l[0], []byte(l[1]))
			r.read("n1", []byte("between the lines"))
		}
		var got []string
		for len(r.found) > 0 {
			a := <-r.found
			got = append(got, a.File+":"+a.Line)
		}
		want := []string{":" + java, "a:" + rust, "b:WARNING: DATA RACE", "a:" + rust + " boom"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
