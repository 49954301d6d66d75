package linearizability

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// objectOps holds the operations on one object of a model.
type objectOps struct {
	key string
	ops []objectOp
}

// objectOp is an operation on an object of any model, with its times.
type objectOp struct {
	Operation
	observer  bool  // it never changes the object
	call, ret int64 // ret is [register.Never] if it may not have happened
	id        int   // its index among the calls of the history
}

// decodeModel groups the operations of clients by object. Failed operations, and observers without
// a response, constrain nothing and are left out.
func decodeModel(m *Model, h *history.History, calls []history.Call) ([]*objectOps, error) {
	byKey := map[string]*objectOps{}
	var objects []*objectOps
	for i := range calls {
		c := &calls[i]
		begin := h.Invocation(c)
		observer, known := m.Functions[begin.F]
		if !known {
			return nil, fmt.Errorf("operation %d: the model %s has no function %q", begin.Index, m.Name,
				begin.F)
		}
		key := ""
		if m.PerKey {
			key = begin.Key
		}
		o := byKey[key]
		if o == nil {
			o = &objectOps{key: key}
			byKey[key] = o
			objects = append(objects, o)
		}
		if c.Outcome == history.Fail || observer && c.Outcome == history.Info {
			continue
		}
		op := objectOp{call: int64(c.From), ret: int64(c.To), id: i}
		op.F, op.observer, op.Answered = begin.F, observer, c.Outcome == history.Ok
		response := begin.Value
		if got := h.Completion(c).Value; op.Answered && (len(got) > 0 || !isList(response)) {
			response = got
		} else if op.Answered {
			op.Answered = false // it succeeded, but what it read is unknown
		}
		var err error
		if op.Arg, err = canonical(begin.Value); err == nil {
			op.Answer, err = canonical(response)
		}
		if err != nil {
			return nil, fmt.Errorf("operation %d: %w", begin.Index, err)
		}
		if isList(response) {
			if err := json.Unmarshal(response, &op.Parts); err != nil {
				return nil, fmt.Errorf("operation %d: %w", begin.Index, err)
			}
		}
		o.ops = append(o.ops, op)
	}
	return objects, nil
}

func isList(raw []byte) bool { return len(raw) > 0 && raw[0] == '[' }

// objects returns the objects of a model that is not a register.
func (s *explainer) objects(ctx context.Context, m *Model) ([]subject, error) {
	objects, err := decodeModel(m, s.h, s.calls)
	subjects := make([]subject, len(objects))
	for i, o := range objects {
		subjects[i] = subject{
			key: o.key, operations: len(o.ops),
			decide: func(budget register.Budget) subjectDecision {
				return subjectDecision{decideObject(ctx, m, o.ops, budget), len(o.ops), nil}
			},
			explain: func(ctx context.Context) (check.Finding, bool) {
				r := newInvalidObject(m, o.ops)
				p, found := prove(ctx, r)
				if !found {
					return check.Finding{}, false
				}
				return s.explainObject(o, r, p), p.confirm(ctx, r)
			},
		}
	}
	return subjects, err
}
