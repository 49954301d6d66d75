package cpucost

import "testing"

func TestExitedChildrenCountOnce(t *testing.T) {
	launcher := func(children float64) *process {
		return &process{kind: Agents, childKind: Nodes, ownTime: 1, childTime: children}
	}
	for name, atExit := range map[string]float64{
		"the parent has waited": 7, "the parent was sampled just before it waited": 0,
	} {
		by := map[Kind]float64{}
		var last map[string]*process
		for _, now := range []map[string]*process{
			{"1": launcher(0), "2": {parent: "1", kind: Nodes, ownTime: 5}},
			{"1": launcher(atExit)},
			{"1": launcher(7)},
			{"1": launcher(9)}, // a child that was never sampled
		} {
			account(by, last, now)
			last = now
		}
		if by[Nodes] != 9 || by[Agents] != 1 {
			t.Errorf("%s: got %v, want 9 for nodes and 1 for agents", name, by)
		}
	}
}
