package stale

import "github.com/raftcheck/raftcheck/harness/finding/reason"

// ErrNoRead is the reason why a history without reads does not test a promise about reads.
var ErrNoRead = &reason.Error{Code: "no read succeeded",
	Text: "no read succeeded, so reads were not tested; look at the clients' errors"}

var errEndedEarly = &reason.Error{
	Code: "the run ended before the nodes had converged, and before their time to converge was over",
	Text: "the final reads missed a write, but the run ended while the nodes still had time to " +
		"converge, so the write may only be late"}

var errSessionBehindBalancer = &reason.Error{
	Code: "session order violated behind a load balancer",
	Text: "a client's transactions took effect out of order, but its endpoint may be a load " +
		"balancer that sent them to several nodes (list all nodes in attach.endpoints, without " +
		"load_balancer)",
}
