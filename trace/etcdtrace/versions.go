package etcdtrace

// Version 3.7 of the library has pointers where version 3.6 has values. These functions let the
// package compile with both, so that a store need not change its version to get a trace.

// value returns the value of a field of type T or *T. A nil pointer stands for zero.
func value[T any](field any) (v T) {
	p, isPointer := field.(*T)
	if !isPointer {
		return field.(T)
	}
	if p != nil {
		v = *p
	}
	return v
}

// pointer returns a *T, given the address of an element of a []T or []*T.
func pointer[T any](element any) *T {
	if p, ok := element.(**T); ok {
		return *p
	}
	return element.(*T)
}
