package driver

// validateRequest checks a request whose responses mean ok, fail or unknown. op may be nil.
func (s *spec) validateRequest(errs *validationErrors, op *opSpec) {
	if op != nil {
		s.validateStep(errs, op)
	}
}

// validateChange is like [spec.validateRequest] for a request that changes something.
func (s *spec) validateChange(errs *validationErrors, op *opSpec) {
	s.validateRequest(errs, op)
	validateMethod(errs, op)
}

// validateMethod checks that an HTTP request which changes something names its method. A forgotten
// method would default to GET, and the store would be blamed for losing a write that it never
// received.
func validateMethod(errs *validationErrors, op *opSpec) {
	if op != nil && op.Path.Template != nil {
		errs.addIf(op.Method == "", op.From.At("method"),
			"want the HTTP method of this request, such as POST, PUT or GET")
	}
}
