package driver

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// report passes a request to the program and its reply to the observer of ctx.
func (c *programConn) report(ctx context.Context, r request, t reply, err error) {
	observe := exchange.Observer(ctx)
	if observe == nil {
		return
	}
	seen := exchange.Exchange{
		Operation: strings.TrimSpace(r.Workload + " " + r.Function), Node: c.at.Node.ID,
	}
	line, _ := json.Marshal(r) // it was built from valid JSON
	seen.Request, seen.Answer = string(line), strings.TrimRight(string(t.line), "\r\n")
	is := meaningOfError(err)
	switch {
	case seen.Operation == "get" &&
		(hasCode(err, keyAbsent) || is == isOK && string(t.Value) == "null"):
		is = isAbsent
	case seen.Operation == "cas" &&
		(hasCode(err, keyAbsent, preconditions) || is == isOK && t.Swapped != nil && !*t.Swapped):
		is = isOther
	case is == isOK && (seen.Operation == "get" && t.Value == nil ||
		seen.Operation == "cas" && t.Swapped == nil || seen.Operation == "status" && t.Status == nil):
		is, seen.Err = isUnknown, errors.New("the answer lacks the field with the result")
	default:
		seen.Err = err
	}
	seen.Meaning = string(is)
	observe(seen)
}
