package docker

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

func TestVolumesOfImagesAndDirectoriesWithOwnFilesBelongToTheService(t *testing.T) {
	files := []deploy.File{{Path: "/common"}}
	got := volumesOf(deploy.Service{Name: "a", Data: "/data", Tmpfs: map[string]string{"/tmp": ""},
		Files:   []deploy.File{{Path: "/conf/own"}},
		Volumes: []deploy.Volume{{Name: "/host", Path: "/conf", ReadOnly: true, Files: files}},
	}, []string{"/conf", "/data/", "/data/wal", "/tmp"})
	want := []deploy.Volume{{Name: "a:/conf", Path: "/conf", Files: files},
		{Name: "a:/data/wal", Path: "/data/wal"}}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}

func TestDigestCoversTheFilesOfAVolume(t *testing.T) {
	service := func(path string) deploy.Service {
		return deploy.Service{Volumes: []deploy.Volume{{Files: []deploy.File{{Path: path}}}}}
	}
	a, same, other := service("/a"), service("/a"), service("/b")
	if digestOf(a) != digestOf(same) || digestOf(a) == digestOf(other) {
		t.Error("the digests do not compare as the files do")
	}
}
