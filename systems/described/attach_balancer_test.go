package described

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestErrorsWithALoadBalancer(t *testing.T) {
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

func TestANodeBehindALoadBalancerShowsOnlyItsPortWithoutAStatus(t *testing.T) {
	for lacks, want := range map[string]bool{"status": true, "cas": false} {
		program := "program: {command: [a], lacks: [" + lacks + "]}\n"
		s, err := New(sut.Ref{Name: "db.yaml", Spec: program +
			`attach: {load_balancer: "db:1", endpoints: ["a:1"]}`})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Attached().Nodes[0].OnlyPort; got != want {
			t.Errorf("without %s: OnlyPort is %t, want %t", lacks, got, want)
		}
	}
}
