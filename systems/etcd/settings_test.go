package etcd

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestOptionsReachTheCommand(t *testing.T) {
	type pairs = map[string]string
	for name, c := range map[string]struct {
		options, env pairs
		flags        string
	}{
		"a setting is a flag before those of the user": {
			pairs{"snapshot_count": "2", "args": "--x"}, pairs{}, "--snapshot-count=2 --x"},
		"a renamed setting is a variable, which a build may ignore": {
			pairs{"catchup_entries": "10"}, pairs{"ETCD_SNAPSHOT_CATCHUP_ENTRIES": "10"}, ""},
		"3.5 needs the old name": {pairs{"catchup_entries": "10", "names": "experimental"},
			pairs{"ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES": "10"}, ""},
		"no variable conflicts with the user's flag": {
			pairs{"compaction_batch": "10", "args": "--experimental-compaction-batch-limit=1"},
			pairs{}, "--experimental-compaction-batch-limit=1"},
		"no flag conflicts with the user's variable": {
			pairs{"snapshot_count": "2", "env": "ETCD_SNAPSHOT_COUNT=7"},
			pairs{"ETCD_SNAPSHOT_COUNT": "7"}, ""},
	} {
		s, err := New(c.options)
		if err != nil {
			t.Fatal(err)
		}
		got, plain := s.Command(sut.Node{}, nil), new(System).Command(sut.Node{}, nil)
		flags := strings.Join(got.Args[len(plain.Args):], " ")
		if flags != c.flags || !cmp.Equal(got.Env, c.env) {
			t.Errorf("%s: got %q and %v, want %q and %v", name, flags, got.Env, c.flags, c.env)
		}
	}
}

func TestTwoLargestValuesFitIntoARequest(t *testing.T) {
	const limit = 1536 << 10
	var s sut.Sized = new(System)
	if got := s.MaxValueBytes(); 2*got >= limit || 3*got < limit {
		t.Errorf("got %d, want a little less than half of %d", got, limit)
	}
}
