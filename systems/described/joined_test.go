package described

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

const roleOnlyFile = `
name: store
port: 80
get: {path: "/{{.Node.ID}}/key", answers: [{status: [200], is: ok}, {status: [404], is: absent}]}
put: {method: PUT, path: "/{{.Node.ID}}/key", answers: [{status: [200], is: ok}]}
status: {path: "/{{.Node.ID}}/role", answers: [{is: ok}], role: "{{.Body}}"}
`

func TestAFollowerHasJoinedUnlessItLacksAKeyOfTheLeader(t *testing.T) {
	for _, tc := range []struct {
		name         string
		put, follows int // the statuses of a write on the leader, and of a read on the follower
		want         string
	}{
		{"it returns the key", 200, 200, topology.Follower},
		{"it does not find the key", 200, 404, topology.NotJoined},
		{"it refuses reads", 200, 503, topology.Follower},
		{"the key cannot be written", 500, 404, topology.Follower},
	} {
		s, err := New(sut.Ref{Name: "store.yaml", Spec: roleOnlyFile, Nodes: 2})
		if err != nil {
			t.Fatal(err)
		}
		var isWritten atomic.Bool
		nodes := serveNodes(t, s, func(w http.ResponseWriter, r *http.Request) {
			switch request := r.Method + " " + r.URL.Path; {
			case request == "GET /n1/role":
				_, _ = io.WriteString(w, topology.Leader)
			case request == "GET /n2/role":
				_, _ = io.WriteString(w, topology.Follower)
			case request == "PUT /n1/key":
				isWritten.Store(tc.put == http.StatusOK)
				w.WriteHeader(tc.put)
			case request == "GET /n2/key":
				w.WriteHeader(tc.follows)
			case !isWritten.Load():
				w.WriteHeader(http.StatusNotFound)
			}
		})
		var st sut.Status
		for _, n := range nodes {
			if st, err = s.Status(t.Context(), n); err != nil {
				t.Fatal(err)
			}
		}
		if st.Role != tc.want || (st.Leader == "n1") != (tc.want == topology.Follower) {
			t.Errorf("%s: got %+v, want the role %q", tc.name, st, tc.want)
		}
	}
}
