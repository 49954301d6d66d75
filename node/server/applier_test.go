package server

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/node/kv"
)

// unstarted returns a server of which nothing runs, so that requests stay where they are queued.
func unstarted() *Server {
	s := &Server{inbox: newInbox()}
	s.applier = newApplier(kv.New(), s.inbox, nil, snapshotPolicy{}, nil, &s.metrics)
	return s
}

// A follower that cannot catch up gets read indexes that it never applies.
func TestReadsThatTimedOutAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := unstarted()
		for _, timeout := range []time.Duration{time.Second, time.Minute} {
			go s.read(read{key: "k"}, false, timeout)
		}
		synctest.Wait()
		var in batch
		s.inbox.take(&in)
		s.applier.serveReads(&applyJob{reads: []readJob{{7, in.reads}}})
		time.Sleep(2 * time.Second)
		s.applier.serveReads(&applyJob{})
		if w := s.applier.waiting; len(w) != 1 || len(w[0].reads) != 1 {
			t.Errorf("after one of two timeouts: %v still wait", w)
		}
		time.Sleep(time.Minute)
		if s.applier.serveReads(&applyJob{}); len(s.applier.waiting) > 0 {
			t.Errorf("after both timeouts: %v still wait", s.applier.waiting)
		}
	})
}

func TestReadsQueuedForTheApplierAreBounded(t *testing.T) {
	s := unstarted()
	for i := range maxQueued + 1 {
		done, want := newWaiter(), "open"
		if i == maxQueued {
			want = "overloaded"
		}
		if err := s.submitRead(&read{to: done}, true); err != nil {
			t.Fatal(err)
		}
		if got := code(done); got != want {
			t.Fatalf("stale read %d: got %s, want %s", i+1, got, want)
		}
	}
	go s.applier.run()
	defer s.applier.close()
	eventually(t, "the queue is served", func() bool { return s.metrics.reads.Load() == maxQueued })
	if a := s.read(read{}, true, patience); a.err != nil {
		t.Errorf("afterwards: %v", a.err)
	}
}

// A change of the members or a transfer that has begun may go on without this node.
func TestStoppingDuringAWaitIsNotDefinite(t *testing.T) {
	s := unstarted()
	s.inbox.close()
	if e := s.waitFor(time.Time{}, nil); e == nil || e.Definite {
		t.Errorf("got %+v", e)
	}
}
