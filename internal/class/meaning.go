package class

// Meaning returns a plain sentence that says what a finding of the class shows. It returns "" for a
// class whose findings begin with such a sentence themselves.
func (c Class) Meaning() string {
	switch c {
	case StaleRead, NonMonotonicRead:
		return "A read returned older data than clients had already written or seen."
	case LostWrite, LostElement:
		return "The store acknowledged a write and then lost it."
	case LostUpdate:
		return "A write replaced a value as if another write had never happened."
	case ConflictingCAS:
		return "Two compare-and-sets both replaced the same value."
	case SpuriousCASFailure:
		return "A compare-and-set failed although the key had the expected value."
	case AbortedRead, G1a, RefusedButDone:
		return "The store rejected a write but applied it anyway."
	case PhantomValue, PhantomElement, Phantom, FutureRead:
		return "The store returned a value that no successful write could have stored by then."
	case Duplicate, Duplicated, WrittenTwice:
		return "A write that a client sent once took effect twice."
	case G1b:
		return "A transaction saw only part of another transaction."
	case Internal:
		return "A transaction contradicts its own earlier reads or writes."
	case IncompatibleOrder:
		return "Two reads disagree about the appends to a list."
	case G0, G0Realtime, G1c, G1cRealtime, G2Item, G2ItemRealtime, GNonadjacent, GSingle,
		GSingleRealtime, NotSerializable:
		return "No order of these transactions explains their results."
	case NotLinearizable:
		return "No order of these operations explains their results."
	}
	return ""
}
