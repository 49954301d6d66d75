package described

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestARoleIsEnoughToFindTheLeader(t *testing.T) {
	s := open(t, strings.Replace(file, `leader: "n{{.JSON.leader}}"`, `role: "{{.Body}}"`, 1), nil)
	if s.Leaderless() {
		t.Error("the system counts as leaderless")
	}
	for _, tc := range []struct {
		why    string
		status sut.Status
		want   sut.NodeID
	}{
		{"no node has led", sut.Status{ID: "n2", Role: "follower"}, ""},
		{"capitals do not matter", sut.Status{ID: "n1", Role: "Leader", Term: 2}, "n1"},
		{"an empty role follows", sut.Status{ID: "n2", Term: 2}, "n1"},
		{"a learner follows", sut.Status{ID: "n2", Role: "learner"}, "n1"},
		{"a candidate has no leader", sut.Status{ID: "n2", Role: "candidate"}, ""},
		{"n1 did not lead this term", sut.Status{ID: "n2", Role: "follower", Term: 3}, ""},
		{"n1 steps down", sut.Status{ID: "n1", Role: "follower"}, ""},
		{"n1 has stepped down", sut.Status{ID: "n2", Role: "follower"}, ""},
	} {
		if got := s.monitor.completeStatus(tc.status, s.spec.Status, "").Leader; got != tc.want {
			t.Errorf("%s: got the leader %q, want %q", tc.why, got, tc.want)
		}
	}
}
