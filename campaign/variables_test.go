package campaign

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run"
)

// lacksVariable is a system whose Compose file uses a variable that is not set.
type lacksVariable struct{ sut.System }

func (lacksVariable) Deployment() *deploy.Cluster {
	return &deploy.Cluster{Unset: "DB_PASSWORD is not set"}
}

func TestAReplayNamesTheVariablesThatAreMissing(t *testing.T) {
	var said strings.Builder
	p := Plan{System: lacksVariable{}, Trusted: true, provenance: provenance{isOwn: true}}
	err := p.Announce(t.Context(), run.Env{Stderr: &said})
	if want := "note: DB_PASSWORD is not set\n"; err != nil || said.String() != want {
		t.Errorf("got %q (%v), want %q", &said, err, want)
	}
}
