package cause

import (
	"cmp"
	"regexp"
	"strings"
)

// State says what was wrong with a cluster during an outage. It names the failure, since one bug
// leaves the same state however far its outage spreads. Users' files contain these words.
type State string

// The states that the nodes' statuses show.
const (
	NoLeader           State = "no leader"
	DeadLeaderFollowed State = "a dead leader is followed"
	NodeWithoutLeader  State = "a node knows no leader"
	ReplicaStuck       State = "a replica is stuck"
	NodeDown           State = "a node is down"
)

// The states in which the statuses look healthy. A part of the store refuses requests with an
// error, or hangs. That part is the cluster if the store has no single leader.
const (
	LeaderRefuses  State = "the leader refuses"
	LeaderHangs    State = "the leader hangs"
	ClusterRefuses State = "the cluster refuses"
	ClusterHangs   State = "the cluster hangs"
	NodeRefuses    State = "a node refuses"
	NodeHangs      State = "a node hangs"
	KeyRefused     State = "a key is refused"
	KeyHangs       State = "a key hangs"
)

// NotAsked is the state of a node or a key that got no requests, so that its recovery is not known.
const NotAsked State = "recovery is not confirmed"

// The values of [Finding.Scope].
const (
	ClusterScope = "cluster"
	NodeScope    = "node"
	KeyScope     = "key"
)

// outageMessage returns the state of an outage, with the error of its refusals.
func (f Finding) outageMessage(nodes []string) Message {
	state := string(f.State)
	if f.Error == "" {
		return Message{Pattern: state}
	}
	return Message{Pattern: state + errorSeparator + StableRefusal(f.Error, nodes),
		Quote: state + errorSeparator + shorten(oneLine(refusalMessage(f.Error)), false)}
}

// StableRefusal returns the reason in the error of a request, with # for the words that vary. For a
// wrapped error such as "put k1: disk full", it drops everything before the last clause that has
// several words, since those clauses depend on the request.
func StableRefusal(text string, nodes []string) string {
	clauses := strings.Split(maskError(refusalMessage(text), nodes), ": ")
	last := len(clauses) - 1
	for last > 0 && len(messageWord.FindAllString(clauses[last], 2)) < 2 {
		last--
	}
	return strings.Join(clauses[last:], ": ")
}

// quotedBody matches the response that a client's error quotes at its end. It may be cut short.
var quotedBody = regexp.MustCompile(`^[^"]*: "((?:[^"\\]|\\.)*)`)

// refusalMessage returns the store's own words in the error of a request: the error or the message
// of a JSON response, or else the whole response, or else the whole error.
func refusalMessage(text string) string {
	m := quotedBody.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	body := unescape(m[1])
	if m := structuredMessage.FindStringSubmatch(body); m != nil {
		return cmp.Or(errorField(body), m[1])
	}
	return cmp.Or(errorField(body), oneLine(body), text)
}
