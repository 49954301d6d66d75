package etcd

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// The gRPC codes used below.
const (
	invalidArgument    = 3
	notFound           = 5
	permissionDenied   = 7
	failedPrecondition = 9
	outOfRange         = 11
	unimplemented      = 12
	unauthenticated    = 16
)

// errorResponse is the body of a response that is not 200.
type errorResponse struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
	Error   string `json:"error"` // the message, in gateways of 3.5
}

// definiteMessages lists the errors with which etcd rejects a request before it proposes it to
// Raft, or reports that it did not apply the whole request (server/etcdserver: errors and apply;
// server/etcdserver/api/v3rpc: util and interceptor). "database space exceeded" is not in the list:
// the write that exceeds the quota is applied, and gets this error nevertheless.
var definiteMessages = []string{
	"etcdserver: too many requests",
	"etcdserver: request is too large",
	"etcdserver: rpc not supported for learner",
	"etcdserver: not capable",
	"etcdserver: unhealthy cluster",
}

// responseError returns the error for a response with a status other than 200. The error is
// definite if the request was invalid, or was rejected before it was proposed. After a timeout, a
// lost leader, a server that stops, and any unknown error, the request may have been applied.
func responseError(status int, body []byte) error {
	var r errorResponse
	if json.Unmarshal(body, &r) != nil || (r.Code == 0 && r.Message == "" && r.Error == "") {
		err := fmt.Errorf("status %d: %.100q", status, body)
		if status == http.StatusNotFound { // the method does not exist
			return sut.Failed(err)
		}
		return err
	}
	if r.Message == "" {
		r.Message = r.Error
	}
	err := fmt.Errorf("code %d: %s", r.Code, r.Message)
	switch r.Code {
	case invalidArgument, notFound, permissionDenied, failedPrecondition, outOfRange, unimplemented,
		unauthenticated:
		return sut.Failed(err)
	}
	for _, m := range definiteMessages {
		if strings.HasPrefix(r.Message, m) {
			return sut.Failed(err)
		}
	}
	return err
}

// refusedWith reports whether err is a definite refusal whose message ends with text.
func refusedWith(err error, text string) bool {
	return sut.Definite(err) && strings.HasSuffix(err.Error(), text)
}

// promotionError makes the refusal of a promotion indefinite. A follower forwards the request to
// the leader, and repeats it if no response comes (server/etcdserver: PromoteMember). So a refusal
// may follow an earlier attempt that was applied, or still will be.
func promotionError(err error) error {
	for _, text := range []string{
		"can only promote a learner member", "which is in sync with leader", "member not found",
	} {
		if refusedWith(err, text) {
			return errors.New(err.Error())
		}
	}
	return err
}
