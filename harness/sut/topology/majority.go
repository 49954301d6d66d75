package topology

import "slices"

// Majority returns the size of the smallest majority of a number of voters.
func Majority(voters int) int { return voters/2 + 1 }

// Minority returns how many voters may fail while the others are still a majority. Half of an even
// number is neither a minority nor a majority.
func Minority(voters int) int { return max(voters-Majority(voters), 0) }

// IsMajority reports whether nodes include a majority of every set of voters.
func (t *Topology[ID]) IsMajority(nodes []ID) bool {
	_, lacks := t.LacksMajority(func(id ID) bool { return slices.Contains(nodes, id) })
	return !lacks
}

// LacksMajority returns the first set of voters in which the nodes that satisfy ok are not a
// majority. lacks is false if there is no such set.
func (t *Topology[ID]) LacksMajority(ok func(ID) bool) (voters []ID, lacks bool) {
	for _, voters := range t.VoterSets() {
		n := 0
		for _, id := range voters {
			if ok(id) {
				n++
			}
		}
		if n < Majority(len(voters)) {
			return voters, true
		}
	}
	return nil, false
}
