package tmpl

import (
	"net"
	"slices"
	"strconv"
)

// HostPort returns the address of a port of n.
func (n Node) HostPort(port uint16) string {
	return net.JoinHostPort(n.Addr, strconv.Itoa(int(port)))
}

// JoinData is the part of [NodeData] that tells a node's command whether the node joins a cluster.
type JoinData struct {
	// Joining says that the node joins a running cluster.
	Joining bool
	// Members are the members that the node joins; all nodes if the node does not join.
	Members []Node
}

// MemberChange is the template data for a membership change.
type MemberChange struct {
	// Member is the node that is added, promoted, demoted or removed, or that becomes the leader.
	Member Node
	// MemberID is the store's own ID for Member, taken from the member list.
	MemberID string
	// Voters and Learners are the members after the change.
	Voters, Learners []Node
}

// CloneSteps gives req its own copies of the conditions and the steps of a transaction.
func (req *RequestData) CloneSteps() {
	req.Steps = slices.Clone(req.Steps)
	req.Txn = Txn{slices.Clone(req.Txn.If), slices.Clone(req.Txn.Then), slices.Clone(req.Txn.Else)}
}

// NodeData is the template data for a node: the node itself, all nodes, and the options.
type NodeData struct {
	Node    Node
	Nodes   []Node            // the nodes that vote
	Kinds   map[string][]Node // the nodes of each kind
	All     []Node            `json:"-" template:"-"`
	Options map[string]string
	// Program is the path of the client program.
	Program string
	// Group is the Raft group of the key, the status or the fault that a request is about.
	Group string
	JoinData
}

// Node is a node as templates see it. Number counts from 1, and Name is the host name.
type Node struct {
	ID, Addr, Name string
	Number         int
	Port           uint16 // of its endpoint, in a running cluster
	// Kind is the name of the node's kind. NumberInKind counts from 1 within that kind.
	Kind         string
	NumberInKind int
	KindIndex    int `json:"-" template:"-"`
}

// RequestData is the template data for a request.
type RequestData struct {
	NodeData
	Arguments
	// Kept holds the values saved by "keep" in init and in the earlier requests of the operation.
	Kept map[string]string
	// RequestID is unique to the operation. All its requests have the same ID.
	RequestID int64

	Key, Value, Old, New string
	To                   Node // the new leader, in a transfer of leadership
	MemberChange

	// ReadOnly says that the operation has no effect, whatever its response.
	ReadOnly bool `json:"-" template:"-"`
	// DataArguments names the arguments that select the data of a client's operation.
	DataArguments []string `json:"-" template:"-"`
}

// ResponseData is the template data for a response. JSON is the decoded body, or nil if it is not
// JSON.
type ResponseData struct {
	RequestData
	Status int
	Body   string
	JSON   any
	// Headers has the headers of the response, by their names in lower case.
	Headers map[string]string
	Null    bool // the response is RESP's null reply
}

// body lets [Text.Render] recognize a response, also inside another struct.
func (r ResponseData) body() string { return r.Body }

// OptionData is the template data for keys that concern the whole cluster.
type OptionData struct{ Options map[string]string }

// KeyData is the template data for the rule that assigns keys to Raft groups.
type KeyData struct {
	Key     string
	Options map[string]string
}
