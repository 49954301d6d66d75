package described

import (
	"net/http"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

const roleStatus = `{path: /, answers: [{status: [200], is: ok}], role: "{{.Body}}"}`

const primaryFile = `
name: store
port: 80
serves: leader
get: {path: /, answers: [{status: [200], is: ok}, {status: [404], is: absent}]}
put: {method: PUT, path: /, body: "{{.Value}}", answers: [{status: [200], is: ok}]}
kinds:
  - {name: etcd, count: 1, votes: true, serves: false}
  - {name: pg, count: 2, votes: false, serves: true, status: ` + roleStatus + "}\n"

func TestAPrimaryIsWritableButDoesNotLead(t *testing.T) {
	for role, access := range map[string]string{
		"Leader": topology.ReadWrite, "replica": topology.ReadOnly} {
		s := open(t, primaryFile, nil)
		voter, _ := serve(t, s, http.StatusOK, role)
		n := sut.Node{ID: "n2", Addr: voter.Addr}
		s.Acquaint([]sut.Node{voter, n})
		want := sut.Status{ID: n.ID, Access: access}
		if got, err := s.Status(t.Context(), n); err != nil || got != want {
			t.Errorf("%s: got %+v and %v, want %+v", role, got, err, want)
		}
	}
}

func TestAFileMustShowWhichNodeIsThePrimary(t *testing.T) {
	for want, text := range map[string]string{
		`need a "status"`:   strings.Replace(primaryFile, ", status: "+roleStatus, "", 1),
		"either the leader": strings.Replace(primaryFile, "serves: false", "serves: true", 1),
	} {
		_, err := New(sut.Ref{Name: "store.yaml", Spec: text})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestASynchronousPrimaryNeedsItsStandby(t *testing.T) {
	for line, want := range map[string]int{"": 0, "failover: standby": 2} {
		if got := open(t, primaryFile+line, nil).Kinds()[1].Needed; got != want {
			t.Errorf("%q: %d nodes are needed, want %d", line, got, want)
		}
	}
}
