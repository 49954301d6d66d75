package history

// Part returns a filtered view of h. Its [History.Calls] returns only the calls whose invocation
// satisfies keep. The view shares h.Ops unchanged, so each operation keeps its index.
func (h *History) Part(keep func(begin *Op) bool) (*History, error) {
	calls, err := h.Calls()
	if err != nil {
		return nil, err
	}
	part := &History{Header: h.Header, Ops: h.Ops, Complete: h.Complete}
	part.calls.once.Do(func() {
		for i := range calls {
			if begin := h.Invocation(&calls[i]); keep(&begin) {
				part.calls.all = append(part.calls.all, calls[i])
			}
		}
	})
	return part, nil
}
