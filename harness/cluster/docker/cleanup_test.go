package docker

import (
	"testing"

	"github.com/docker/docker/api/types/container"
)

func TestAnInheritedLabelDoesNotMakeAContainerOurs(t *testing.T) {
	for name, want := range map[string]bool{"/raftcheck-r-n1": true, "/raftcheck-r-guardian": true,
		"/my-copy-of-n1": false, "/raftcheck-r2-n1": false} {
		c := container.Summary{Names: []string{name}, Labels: map[string]string{LabelRun: "r"}}
		if got := isOurs(c); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
