package history

import "testing"

func TestAFailedHealAddsItsHarms(t *testing.T) {
	op := func(value string) Op {
		return Op{Process: Nemesis, Type: Info, F: "repair",
			Value: []byte(`{"step":1,"custom":true,` + value + "}")}
	}
	h := History{Ops: List(op(`"action":"inject","outcome":"installed","harms":["ends_process"]`),
		op(`"action":"heal","outcome":"indeterminate","harms":["ends_process","fails_disk"]`))}
	if f := h.Faults()[0]; f.Harms != EndsProcess|FailsDisk || f.To != Never {
		t.Errorf("got %+v, want an unhealed fault with both harms", f)
	}
}
