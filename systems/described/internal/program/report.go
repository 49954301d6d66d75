package program

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// report tells the observer of ctx, if there is one, about a request to the client program, its
// reply, and the meaning of the reply.
func (c *Conn) report(ctx context.Context, req Request, resp Reply, err error) {
	observe := exchange.Observer(ctx)
	if observe == nil {
		return
	}
	record := exchange.Exchange{
		Operation: strings.TrimSpace(req.Workload + " " + req.Function), Node: c.nodeData.Node.ID,
	}
	line, _ := json.Marshal(req) // it was built from valid JSON
	record.Request, record.Answer = string(line), strings.TrimRight(string(resp.Line), "\r\n")
	class := sysfile.MeaningOfError(err)
	op, ok := record.Operation, class == sysfile.MeansOK
	notSwapped := ok && resp.Swapped != nil && !*resp.Swapped
	readNull := ok && string(resp.Value) == "null"
	lacksResult := op == "get" && resp.Value == nil || op == "cas" && resp.Swapped == nil ||
		op == "status" && resp.Status == nil
	switch {
	case op == "get" && (HasCode(err, CodeKeyAbsent) || readNull):
		class = sysfile.MeansAbsent
	case op == "cas" && (HasCode(err, CodeKeyAbsent, CodePreconditionFailed) || notSwapped):
		class = sysfile.MeansMismatch
	case ok && lacksResult:
		class, record.Err = sysfile.MeansUnknown, errors.New("the answer lacks the field with the result")
	default:
		record.Err = err
	}
	record.Meaning = string(class)
	observe(record)
}
