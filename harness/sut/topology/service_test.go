package topology

import (
	"strings"
	"testing"
)

func TestOwesService(t *testing.T) {
	ids := func(s string) []string { return strings.Split(s, "") }
	tiers := Topology[string]{Voters: ids("abc"), Kinds: Kinds[string]{
		{Name: "server", Nodes: ids("abc"), Votes: true},
		{Name: "gateway", Nodes: ids("gh"), Serves: true},
		{Name: "storage", Nodes: ids("stu"), Needed: 2},
	}}
	shards := Topology[string]{Voters: ids("abcde"), Sharded: true}
	placed := Topology[string]{Voters: ids("abcp"), Sharded: true, Kinds: Kinds[string]{
		{Name: "data", Nodes: ids("abc"), Votes: true, Serves: true},
		{Name: "placement", Nodes: ids("p"), Votes: true},
	}}
	shrunk := Topology[string]{Voters: ids("ax"), Kinds: Kinds[string]{
		{Name: "server", Nodes: ids("abc"), Votes: true, Serves: true, Needed: 3},
	}}
	for _, c := range []struct {
		name      string
		cluster   Topology[string]
		down, cut string
		want      bool
	}{
		{"each kind loses a node", tiers, "ags", "", true},
		{"other nodes do not make up for voters", tiers, "ab", "", false},
		{"no gateway is left", tiers, "gh", "", false},
		{"too little storage is left", tiers, "st", "", false},
		{"the gateway reaches only a minority", tiers, "h", "ga bg", false},
		{"the other gateway reaches a majority", tiers, "", "ga bg hc", true},
		{"gateway and storage reach different majorities", tiers, "hu", "ga sb", false},
		{"one voter is a minority of any group", shards, "a", "", true},
		{"two voters may be the majority of a group", shards, "ab", "", false},
		{"a kind of three loses a voter", placed, "a", "", true},
		{"a kind of one loses its voter", placed, "p", "", false},
		{"no more voters are needed than there are", shrunk, "", "", true},
	} {
		got := c.cluster.OwesService(
			func(id string) bool { return strings.Contains(c.down, id) },
			func(from, to string) bool { return strings.Contains(c.cut, from+to) })
		if got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
