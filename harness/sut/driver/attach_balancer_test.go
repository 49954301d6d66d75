package driver

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestMistakesWithALoadBalancer(t *testing.T) {
	for text, want := range map[string]string{
		`{load_balancer: db}`:                                     "want one host and its port",
		`{load_balancer: ""}`:                                     "want one host and its port",
		`{load_balancer: "db:1", kill: [a], start: [b]}`:          `add "names"`,
		`{load_balancer: "db:1", endpoints: ["a:1", "db:1"]}`:     "is also among the endpoints",
		"{load_balancer: \"db:1\"}\nkinds: [{name: a, count: 1}]": "must all be voters",
	} {
		_, err := New(sut.Ref{Name: "db.yaml", Spec: "program: {command: [a]}\nattach: " + text})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
