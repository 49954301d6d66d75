package services

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

func TestVolumesOfImagesAndDirectoriesWithOwnFilesBelongToTheService(t *testing.T) {
	files := []deploy.File{{Path: "/common"}}
	got := VolumesOf(deploy.Service{Name: "a", Data: "/data", Tmpfs: map[string]string{"/tmp": ""},
		Files:   []deploy.File{{Path: "/conf/own"}},
		Volumes: []deploy.Volume{{Name: "/host", Path: "/conf", ReadOnly: true, Files: files}},
	}, []string{"/conf", "/data/", "/data/wal", "/tmp"})
	want := []deploy.Volume{{Name: "a:/conf", Path: "/conf", Files: files},
		{Name: "a:/data/wal", Path: "/data/wal"}}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}
