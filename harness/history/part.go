package history

// Part returns the history with only the client operations for whose invocation keep returns true.
// Everything else is unchanged, and each operation keeps its index.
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
