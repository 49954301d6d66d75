package topology

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestSizes(t *testing.T) {
	for n, want := range [][2]int{{1, 0}, {1, 0}, {2, 0}, {2, 1}, {3, 1}, {3, 2}} {
		if got := [2]int{Majority(n), Minority(n)}; got != want {
			t.Errorf("majority and minority of %d: got %v, want %v", n, got, want)
		}
	}
}

// changing returns a cluster in which c and d replace e, and l is a learner.
func changing() *Topology[string] {
	return &Topology[string]{Voters: []string{"a", "b", "e"},
		Joint: [][]string{{"a", "b", "c", "d"}}, Learners: []string{"l"}}
}

func TestEverySetOfVotersNeedsAMajority(t *testing.T) {
	for nodes, want := range map[string]bool{
		"abc": true, "acde": true, "abe": false, "acd": false, "abl": false, "aab": false, "": false,
	} {
		if got := changing().IsMajority(strings.Split(nodes, "")); got != want {
			t.Errorf("%q: got %v, want %v", nodes, got, want)
		}
	}
}

func TestMembers(t *testing.T) {
	c := changing()
	for id, want := range map[string][3]bool{
		"e": {true, true, true}, "d": {true, true, false}, "l": {true, false, false}, "x": {},
	} {
		if got := [3]bool{c.IsMember(id), c.Votes(id), c.MustServe(id)}; got != want {
			t.Errorf("%s is a member, votes, must serve: got %v, want %v", id, got, want)
		}
	}
	if c.OnlyLeaderServes = true; c.MustServe("e") {
		t.Error("a voter must serve although only the leader does")
	}
}

func TestConnectedMajorityAgreesWithTryingAllSubsets(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		voters := strings.Split("abcdef"[:1+rng.IntN(6)], "")
		broken := map[string]bool{} // "ab" is a link, "aa" a node
		for range rng.IntN(12) {
			broken[voters[rng.IntN(len(voters))]+voters[rng.IntN(len(voters))]] = true
		}
		working := [][]string{nil}
		for _, a := range voters {
			for _, set := range working {
				set = append(slices.Clone(set), a)
				if !slices.ContainsFunc(set, func(b string) bool { return broken[a+b] || broken[b+a] }) {
					working = append(working, set)
				}
			}
		}
		got := Of(voters).OwesService(func(a string) bool { return broken[a+a] },
			func(a, b string) bool { return broken[a+b] })
		if want := slices.ContainsFunc(working, Of(voters).IsMajority); got != want {
			t.Fatalf("%v without %v: got %v, want %v", voters, broken, got, want)
		}
	}
}

func TestTheFirstClaimWithTheHighestTermLeads(t *testing.T) {
	var seen Topology[string]
	for _, c := range []struct {
		node, names string
		term        uint64
		want        string
	}{
		{"a", "", 9, ""}, {"b", "a", 9, ""}, {"c", "c", 0, "c"}, {"d", "d", 2, "d"},
		{"e", "e", 2, "d"}, {"f", "f", 1, "d"},
	} {
		took := seen.Observe(c.node, RoleOf(c.node, c.names), c.term)
		if seen.Leader() != c.want || took != (c.node == c.want) {
			t.Errorf("after %s: got %q and %v, want %q", c.node, seen.Leader(), took, c.want)
		}
	}
}

func TestFind(t *testing.T) {
	c := Topology[string]{Nodes: []Node[string]{
		{ID: "n1", Service: "n0", Addr: "10.0.0.1", Aliases: []string{"db", "red.example", "n3"}},
		{ID: "n2", Service: "n1", Addr: "fd00::2", Aliases: []string{"db", "blue_1"}},
		{ID: "n3"},
	}}
	for name, want := range map[string]int{
		"n0": 0, "10.0.0.1:80": 0, "https://red.example:1/a": 0,
		"n1": 1, "n2": 1, "fd00::2": 1, "[fd00::2]:80": 1, "blue_1:80": 1, "n3": 0,
		"db": -1, "": -1, ":80": -1, "green": -1,
	} {
		if got := c.Find(name); got != want {
			t.Errorf("%q: got %d, want %d", name, got, want)
		}
	}
}
