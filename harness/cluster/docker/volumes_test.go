package docker

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

func TestVolumesOfImagesAndDirectoriesWithOwnFilesBelongToTheService(t *testing.T) {
	files := deploy.ContentOf([]deploy.File{{Path: "/common"}})
	got := volumesOf(deploy.Service{Name: "a", Data: "/data", Tmpfs: map[string]string{"/tmp": ""},
		Files:   []deploy.File{{Path: "/conf/own"}},
		Volumes: []deploy.Volume{{Name: "/host", Path: "/conf", ReadOnly: true, Content: files}},
	}, []string{"/conf", "/data/", "/data/wal", "/tmp"})
	want := []deploy.Volume{{Name: "a:/conf", Path: "/conf", Content: files},
		{Name: "a:/data/wal", Path: "/data/wal"}}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}

func TestDigestCoversTheFilesOfAVolumeAndNotTheirAddress(t *testing.T) {
	service := func(path string) deploy.Service {
		content := &deploy.Content{Files: []deploy.File{{Path: path}}}
		return deploy.Service{Volumes: []deploy.Volume{{Content: content}}}
	}
	a, same, other := service("/a"), service("/a"), service("/b")
	if digestOf(a) != digestOf(same) || digestOf(a) == digestOf(other) {
		t.Error("the digests do not compare as the files do")
	}
}
