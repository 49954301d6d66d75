package docker

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/image"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestAnImageIsItsLayersAndItsConfiguration(t *testing.T) {
	const first = `{"Id": "sha256:id1", "Created": "monday", "RootFS": {"Layers": ["layer1"]},
		"Config": {"Env": ["A=env1"], "Entrypoint": ["entry1"], "Cmd": null, "Labels": {"a": "label1"}}}`
	build := func(text string) history.Build {
		var info image.InspectResponse
		if err := json.Unmarshal([]byte(text), &info); err != nil {
			t.Fatal(err)
		}
		return history.Build{Digest: info.ID, Content: contentOf(&info)}
	}
	for _, c := range []struct {
		from, to string
		same     bool
	}{
		{"monday", "tuesday", true}, {"label1", "label2", true}, {"null", "[]", true},
		{"layer1", "layer2", false}, {"env1", "env2", false}, {"entry1", "entry2", false},
	} {
		rebuilt := strings.NewReplacer("id1", "id2", c.from, c.to).Replace(first)
		if got := build(first).Same(build(rebuilt)); got != c.same {
			t.Errorf("%s in place of %s: got the same build: %v, want %v", c.to, c.from, got, c.same)
		}
	}
}
