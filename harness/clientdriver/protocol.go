package clientdriver

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

// protocolVersion must be the same on both sides. They use the same binary, so a mismatch means a
// wrong image.
const protocolVersion = 2

// hello is the first line to the driver.
type hello struct {
	Version  int           `json:"raftcheck_driver"`
	System   sut.Ref       `json:"system"`
	Workload string        `json:"workload"`
	Nodes    []sut.Node    `json:"nodes"`
	Timeout  time.Duration `json:"timeout_ns"`
}

// request is any further line to the driver. At most one of Op, Status and Change is set; if none
// is set, the request is a ping.
type request struct {
	ID     uint64      `json:"id"`
	Op     *history.Op `json:"op,omitempty"`
	Status sut.NodeID  `json:"status,omitempty"`
	Change *change     `json:"change,omitempty"`
	// Group is the Raft group that Status or Change refers to; see [sut.Grouped].
	Group string `json:"group,omitempty"`
	// BeforeSetup is [presetup.Is].
	BeforeSetup bool `json:"before_setup,omitempty"`
	// CPU asks the driver to report its CPU time in reply.CPU. It applies only to a ping.
	CPU bool `json:"cpu,omitempty"`
	// Observe asks the driver to report its requests to the store, and their responses, in
	// reply.Exchanges.
	Observe bool `json:"observe,omitempty"`
}

// reply is the response to a request. Replies come in any order. Now is the driver's clock when the
// reply was written.
type reply struct {
	ID     uint64        `json:"id"`
	Now    time.Duration `json:"now_ns"`
	Op     *history.Op   `json:"op,omitempty"`
	Leader sut.NodeID    `json:"leader,omitempty"`
	Status *sut.Status   `json:"status,omitempty"`
	Error  string        `json:"error,omitempty"`
	// HarnessError is set if raftcheck itself caused the error, and Permanent if retries cannot help.
	HarnessError bool `json:"own,omitempty"`
	Permanent    bool `json:"hopeless,omitempty"`

	CPU       cputime.Times      `json:"cpu_ns,omitempty"`
	Changed   *changeResult      `json:"changed,omitempty"`
	Exchanges []observedExchange `json:"exchanges,omitempty"`
	// Secret is a secret that the store has issued. Such a reply answers no request, and precedes the
	// replies that may quote the secret.
	Secret []byte `json:"secret,omitempty"`
}
