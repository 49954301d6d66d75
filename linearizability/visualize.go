package linearizability

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// maxVisualized bounds how many operations porcupine's page can usefully show.
const maxVisualized = 2000

// Visualize writes porcupine's own page for one key: how far its search came, with all operations
// and the faults on a time line. The verdict remains that of the [Checker]. It returns an error if
// there are no operations on the key, or too many for a browser.
func Visualize(ctx context.Context, h *history.History, key string, w io.Writer) error {
	calls, err := h.Calls()
	if err != nil {
		return err
	}
	keys, err := h.ByKey()
	if err != nil {
		return err
	}
	at := slices.IndexFunc(keys, func(k history.KeyCalls) bool { return k.Key == key })
	if at < 0 {
		return fmt.Errorf("there are no operations on key %s", keyName(key))
	}
	k, err := decode(h, calls, keys[at])
	if err != nil {
		return err
	}
	if len(k.ops) > maxVisualized {
		return fmt.Errorf("%d operations on key %s are too many to show; the limit is %d",
			len(k.ops), keyName(key), maxVisualized)
	}
	initial := register.Absent
	if len(k.ops) > 0 && h.Invocation(&calls[k.ops[0].ID]).Process == history.Initial {
		initial, k.ops = k.ops[0].B, k.ops[1:]
	}
	// Porcupine itself can only be stopped by a time limit. So the model rejects every operation once
	// ctx is done or porcupine has kept too many states. The limit allows about 1 GiB: each state
	// takes a bit per operation and about 100 bytes.
	statesLeft := 1 << 30 / (len(k.ops)/8 + 100)
	model := porcupine.Model{
		Init: func() any { return initial },
		Step: func(state, in, _ any) (bool, any) {
			if statesLeft <= 0 || ctx.Err() != nil {
				return false, state
			}
			statesLeft--
			o := in.(*register.Op)
			next, ok := o.Step(state.(register.Value))
			if !ok && o.Maybe {
				return true, state // it never happened
			}
			return ok, next
		},
		DescribeOperation: func(in, _ any) string { return k.describe(in.(*register.Op)) },
		DescribeState:     func(s any) string { return k.text(s.(register.Value)) },
	}
	last := int64(h.Ops.End())
	ops := make([]porcupine.Operation, len(k.ops))
	for i := range k.ops {
		o := &k.ops[i]
		ops[i] = porcupine.Operation{
			ClientId: int(h.Invocation(&calls[o.ID]).Process), Input: o,
			Call: o.Call, Return: min(o.Ret, last+1),
		}
	}
	_, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	// Rendering replays the steps that the search found, and porcupine panics if one of them now
	// fails. So lift both limits.
	statesLeft, ctx = math.MaxInt, context.WithoutCancel(ctx)
	info.AddAnnotations(faultBands(h, last))
	return porcupine.Visualize(model, info, w)
}

// faultBands returns the faults as annotations on porcupine's time line.
func faultBands(h *history.History, last int64) (bands []porcupine.Annotation) {
	for _, f := range h.Faults() {
		bands = append(bands, porcupine.Annotation{
			Tag: "faults", Start: int64(f.From), End: min(int64(f.To), last),
			Description: f.Name + " " + strings.Join(f.Nodes, ", "),
		})
	}
	return bands
}

// describe returns an operation in a few characters.
func (k *keyOps) describe(o *register.Op) string {
	maybe := ""
	if o.Maybe {
		maybe = " ?"
	}
	switch o.Kind {
	case register.Read:
		return "read = " + k.text(o.A)
	case register.Write:
		return "write " + k.text(o.B) + maybe
	case register.CAS:
		return "cas " + k.text(o.A) + " to " + k.text(o.B) + maybe
	case register.Miss:
		return "cas: not " + k.text(o.A)
	}
	return "cas refused"
}

// text returns a value in full.
func (k *keyOps) text(v register.Value) string {
	if v == register.Absent {
		return "absent"
	}
	return k.values[v]
}
