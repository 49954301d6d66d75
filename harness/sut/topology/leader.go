package topology

import "encoding/json"

// The roles that raftcheck distinguishes in the status of a node.
const (
	Leader    = "leader"
	Follower  = "follower"
	Candidate = "candidate"
	// NotJoined replaces the role of a booting node that does not receive the writes of the leader.
	NotJoined = "not joined"
)

// Leads reports whether a node that reports a role claims to be the leader. Several nodes may do so
// at once: a leader that is cut off does not know that another was elected.
func Leads(role string) bool { return role == Leader }

// ClaimsToLead is [Leads] for the JSON of a status, as a history records it.
func ClaimsToLead(status []byte) bool {
	var s struct{ Role string }
	return json.Unmarshal(status, &s) == nil && Leads(s.Role)
}

// RoleOf returns the role of a node that reports only which node leads; "" if it names none.
func RoleOf[ID ~string](node, leader ID) string {
	switch leader {
	case "":
		return ""
	case node:
		return Leader
	}
	return Follower
}

// Observe records the role and term that a node reports, and returns whether the node becomes the
// leader of t. Of the nodes that claim to lead, the first with the highest term is the leader.
func (t *Topology[ID]) Observe(node ID, role string, term uint64) bool {
	if !Leads(role) || t.leader != "" && term <= t.term {
		return false
	}
	t.leader, t.term = node, term
	return true
}

// Leader returns the leader among the observed nodes, or "" if none claims to lead.
func (t *Topology[ID]) Leader() ID { return t.leader }

// Term returns the term of the leader, or 0.
func (t *Topology[ID]) Term() uint64 { return t.term }
