package hashitrace

import (
	"testing"

	"github.com/hashicorp/raft"
)

type trackingStore struct {
	*raft.InmemStore
	commit uint64
}

func (s *trackingStore) StageCommitIndex(index uint64) error { s.commit = index; return nil }
func (s *trackingStore) GetCommitIndex() (uint64, error)     { return s.commit, nil }

func TestLogsTrackTheCommitIndexOnlyIfTheStoreDoes(t *testing.T) {
	if _, ok := (&Tracer{logs: raft.NewInmemStore()}).Logs().(commitTracker); ok {
		t.Error("a plain store has become a store that tracks the commit index")
	}
	store := &trackingStore{InmemStore: raft.NewInmemStore()}
	traced, ok := (&Tracer{logs: store}).Logs().(commitTracker)
	if !ok {
		t.Fatal("the traced store does not track the commit index")
	}
	if err := traced.StageCommitIndex(7); err != nil || store.commit != 7 {
		t.Errorf("the store has the commit index %d (%v), want 7", store.commit, err)
	}
}
