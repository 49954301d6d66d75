package docker

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

func TestDigestCoversTheFilesOfAVolume(t *testing.T) {
	service := func(path string) deploy.Service {
		return deploy.Service{Volumes: []deploy.Volume{{Files: []deploy.File{{Path: path}}}}}
	}
	a, same, other := service("/a"), service("/a"), service("/b")
	if digestOf(a) != digestOf(same) || digestOf(a) == digestOf(other) {
		t.Error("the digests do not compare as the files do")
	}
}
