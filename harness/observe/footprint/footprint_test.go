package footprint

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestScanNamesTheDirectoriesThatAVolumeCanReplace(t *testing.T) {
	start := time.Unix(100, 0)
	old := &fstest.MapFile{ModTime: time.Unix(50, 1)}
	copied := &fstest.MapFile{ModTime: time.Unix(101, 0)}
	written := &fstest.MapFile{ModTime: time.Unix(101, 1), Data: []byte("x")}
	var f Footprint
	f.Scan(t.Context(), fstest.MapFS{
		"app/program": old, "app/vote": written, "conf/a": copied, "etc/hosts": written,
		"data/.raftcheck/gate": written, "data/conf": copied, "data/sub/id": written,
		"var/lib/store/member/snap/1": written, "var/lib/store/member/wal/2": written,
	}, start, Args{Data: "/data/", Elsewhere: true})
	want := Footprint{Written: []Directory{
		{Path: "/data", Files: 1, Bytes: 1, Example: "id"},
		{Path: "/app", Files: 1, Bytes: 1, Example: "vote", Shared: true},
		{Path: "/var/lib/store", Files: 2, Bytes: 2, Example: "1"},
	}}
	if diff := cmp.Diff(f, want); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}
