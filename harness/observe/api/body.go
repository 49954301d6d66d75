package api

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/raftcheck/raftcheck/harness/history"
)

// The history has the body of a response up to these sizes in bytes, and otherwise a digest. Those
// of checkpoints and of writes are compared. Each must fit into a line of the history.
const (
	MaxCheckpointBody = history.MaxLine - 1<<20
	MaxWriteBody      = 16 << 10
	MaxOperationBody  = 1 << 10
)

// Unread is the [Response.Digest] of a body that was too large even to be received.
const Unread = "unread"

// Limit returns r with a digest in place of a body of more than size bytes.
func (r Response) Limit(size int) Response {
	if len(r.Body) > size {
		sum := sha256.Sum256(r.Body)
		r.Body, r.Digest, r.Size = nil, hex.EncodeToString(sum[:8]), len(r.Body)
	}
	return r
}

// BodyObservation is the function of an observation with a [StoredBody].
const BodyObservation = "response_body"

// StoredBody is a body of a checkpoint above [MaxOperationBody]. The history has each such body
// once, before the first reading that refers to it by its digest.
type StoredBody struct {
	Digest string          `json:"digest"`
	Body   json.RawMessage `json:"body"`
}
