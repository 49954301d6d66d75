package tmpl

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Arguments holds the arguments of the operations beyond get, put and cas. It serves both as
// template data and as part of a message to a client program.
type Arguments struct {
	Prefix    string `json:"prefix,omitempty"`
	PrefixEnd string `json:"-"`               // the first key after all keys with the prefix
	Start     string `json:"start,omitempty"` // the smallest key that a page may have
	Limit     int    `json:"limit,omitempty"`
	Delta     int64  `json:"delta,omitempty"`
	Version   uint64 `json:"version,omitempty"`
	Offset    int64  `json:"-"` // where a read of a log begins
	Txn       Txn    `json:"txn,omitzero"`
	Steps     []Step `json:"steps,omitempty"` // of a plain_txn

	Lease      string `json:"lease,omitempty"`
	TTLMillis  int64  `json:"ttl_ms,omitempty"`
	TTLSeconds int64  `json:"-"` // rounded up

	// Session and Seq identify a request that may be sent again. No request with a number below Ack
	// will be sent again.
	Session string `json:"session,omitempty"`
	Seq     uint64 `json:"seq,omitempty"`
	Ack     uint64 `json:"ack,omitempty"`

	Item any `json:"-"` // an element of a list in a response
}

// Txn is a [sut.Txn] in a form that is easy to use in templates and in JSON.
type Txn struct {
	If   []Condition `json:"if"`
	Then []Step      `json:"then"`
	Else []Step      `json:"else"`
}

// Condition is a [sut.Condition] in a [Txn].
type Condition struct {
	Key     string `json:"key"`
	Is      string `json:"is"` // "absent", "present", "value" or "version"
	Value   string `json:"value"`
	Version uint64 `json:"version"`
}

// Step is a [sut.Step] in a [Txn].
type Step struct {
	Op    string `json:"op"`
	Key   string `json:"key"`
	Value string `json:"value"`
}

// TxnOf converts a transaction. A condition on version 0 means that the key is absent.
func TxnOf(t sut.Txn) Txn {
	out := Txn{If: []Condition{}, Then: StepsOf(t.Then), Else: StepsOf(t.Else)}
	for _, c := range t.If {
		next := Condition{Key: c.Key, Is: "absent"}
		switch {
		case c.Value != nil:
			next.Is, next.Value = "value", *c.Value
		case c.Version != nil && *c.Version > 0:
			next.Is, next.Version = "version", *c.Version
		case c.Exists != nil && *c.Exists:
			next.Is = "present"
		}
		out.If = append(out.If, next)
	}
	return out
}

// StepsOf converts the steps of a transaction. The result is never nil.
func StepsOf(from []sut.Step) []Step {
	out := make([]Step, len(from))
	for i, s := range from {
		out[i] = Step{string(s.Do), s.Key, s.Value}
	}
	return out
}

// PrefixArguments returns the arguments for the keys that begin with prefix, which is ASCII.
func PrefixArguments(prefix string) Arguments {
	end := []byte(prefix)
	if len(end) > 0 {
		end[len(end)-1]++
	}
	return Arguments{Prefix: prefix, PrefixEnd: string(end)}
}

// TTLArguments returns the arguments for a lease that lasts for ttl.
func TTLArguments(ttl time.Duration) Arguments {
	return Arguments{
		TTLMillis: ttl.Milliseconds(), TTLSeconds: int64((ttl + time.Second - 1) / time.Second),
	}
}
