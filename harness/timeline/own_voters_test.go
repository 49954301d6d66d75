package timeline

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestOnlyTheStoresOwnChangeLosesAQuorum(t *testing.T) {
	const removal = `{"op":"set-members","members":["n1","n2"],"type":"invoke"}`
	for _, c := range []struct {
		name, request, group string
		groups               history.Groups
		want                 bool
	}{
		{name: "the store drops n3", want: true},
		{name: "raftcheck removes n3", request: removal},
		{name: "a group drops n3", group: "a", want: true,
			groups: history.Groups{{Name: "a", Members: []string{"n1", "n2", "n3"}}}},
		{name: "a group never had n3", group: "a",
			groups: history.Groups{{Name: "a", Members: []string{"n1", "n2"}}}},
	} {
		h := &history.History{Header: history.Header{Nodes: []string{"n1", "n2", "n3"}, Groups: c.groups}}
		observe := func(at time.Duration, f, node, value string) {
			h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: f, Node: node,
				Group: c.group, Time: at * time.Second, Value: []byte(value)})
		}
		if c.request != "" {
			observe(1, "membership", "n1", c.request)
		}
		observe(2, history.Voters, "n1", `{"members":["n1","n2"],"since_ns":0}`)
		observe(3, "exit", "n2", `{"code":1}`)
		if got := New(h).LostQuorums(); (len(got) > 0) != c.want {
			t.Errorf("%s: got the lost quorums %v, want some: %v", c.name, got, c.want)
		}
	}
}
