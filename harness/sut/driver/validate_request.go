package driver

// validateRequest checks a request whose responses mean ok, fail or unknown. op may be nil.
func (s *spec) validateRequest(wrong *mistakes, op *opSpec) {
	if op != nil {
		s.validateStep(wrong, op)
	}
}

// validateChange is like [spec.validateRequest] for a request that changes something.
func (s *spec) validateChange(wrong *mistakes, op *opSpec) {
	s.validateRequest(wrong, op)
	validateMethod(wrong, op)
}

// validateMethod checks that a request which changes something names its method. If the method was
// only forgotten, the store would answer a GET, and be blamed for a change that it never got.
func validateMethod(wrong *mistakes, op *opSpec) {
	if op != nil && op.Path.Template != nil {
		wrong.add(op.Method == "", op.From.At("method"),
			"want the HTTP method of this request, such as POST, PUT or GET")
	}
}
