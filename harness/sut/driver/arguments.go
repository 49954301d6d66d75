package driver

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// arguments holds the arguments of the operations beyond get, put and cas. It serves both as
// template data and as part of a message to a client program.
type arguments struct {
	Prefix    string `json:"prefix,omitempty"`
	PrefixEnd string `json:"-"`               // the first key after all keys with the prefix
	Start     string `json:"start,omitempty"` // the smallest key that a page may have
	Limit     int    `json:"limit,omitempty"`
	Delta     int64  `json:"delta,omitempty"`
	Version   uint64 `json:"version,omitempty"`
	Txn       txn    `json:"txn,omitzero"`
	Steps     []step `json:"steps,omitempty"` // of a plain_txn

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

// txn is a [sut.Txn] in a form that is easy to use in templates and in JSON.
type txn struct {
	If   []condition `json:"if"`
	Then []step      `json:"then"`
	Else []step      `json:"else"`
}

// condition is a [sut.Condition] in a [txn].
type condition struct {
	Key     string `json:"key"`
	Is      string `json:"is"` // "absent", "present", "value" or "version"
	Value   string `json:"value"`
	Version uint64 `json:"version"`
}

// step is a [sut.Step] in a [txn].
type step struct {
	Op    string `json:"op"`
	Key   string `json:"key"`
	Value string `json:"value"`
}

func txnOf(t sut.Txn) txn {
	out := txn{If: []condition{}, Then: stepsOf(t.Then), Else: stepsOf(t.Else)}
	for _, c := range t.If {
		next := condition{Key: c.Key, Is: "absent"}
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

func stepsOf(from []sut.Step) []step {
	out := make([]step, len(from))
	for i, s := range from {
		out[i] = step{string(s.Do), s.Key, s.Value}
	}
	return out
}

// prefixArguments returns the arguments for the keys that begin with prefix, which is ASCII.
func prefixArguments(prefix string) arguments {
	end := []byte(prefix)
	if len(end) > 0 {
		end[len(end)-1]++
	}
	return arguments{Prefix: prefix, PrefixEnd: string(end)}
}

func ttlArguments(ttl time.Duration) arguments {
	return arguments{
		TTLMillis: ttl.Milliseconds(), TTLSeconds: int64((ttl + time.Second - 1) / time.Second),
	}
}
