package driver

import (
	"net/http"
	"slices"
)

// validateRequest checks a request whose answers mean ok, fail or unknown. op may be nil.
func (s *spec) validateRequest(wrong *mistakes, op *opSpec) {
	if op != nil {
		s.validateStep(wrong, op)
	}
}

// validateChange is like [spec.validateRequest] for a request that must not be sent twice.
func (s *spec) validateChange(wrong *mistakes, op *opSpec) {
	s.validateRequest(wrong, op)
	if op != nil && op.Path.Template != nil {
		wrong.add(slices.Contains([]string{"", http.MethodGet, http.MethodHead}, op.Method),
			op.From.At("method"), "%q: want POST, PUT or the like; a GET may be sent twice", op.Method)
	}
}
