package api

import (
	"crypto/sha256"
	"encoding/hex"
)

// The history has the body of a response up to these sizes in bytes, and otherwise a digest.
// Only the bodies of checkpoints are compared.
const (
	MaxCheckpointBody = 64 << 10
	MaxOperationBody  = 1 << 10
)

// Limit returns r with a digest in place of a body of more than size bytes.
func (r Response) Limit(size int) Response {
	if len(r.Body) > size {
		sum := sha256.Sum256(r.Body)
		r.Body, r.Digest, r.Size = nil, hex.EncodeToString(sum[:8]), len(r.Body)
	}
	return r
}
