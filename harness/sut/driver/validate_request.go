package driver

import (
	"maps"
	"net/http"
	"slices"
)

// validateRequest checks a request whose answers mean ok, fail or unknown. op may be nil.
func (s *spec) validateRequest(wrong *mistakes, op *opSpec) {
	if op == nil {
		return
	}
	wrong.add(op.Path.Template == nil, op.From, "want a path")
	wrong.add(len(op.Answers) == 0, op.From, "want answers, one of which is ok")
	options := map[string]string{}
	maps.Copy(options, s.Options)
	wrong.checkNames(question{}, options, op.Path, op.Body)
	for header, t := range op.Headers {
		wrong.add(badHeader(header), op.From.At("headers").At(header), "want a name like If-Match")
		wrong.checkNames(question{}, options, t)
	}
	for _, r := range op.Answers {
		wrong.add(!slices.Contains([]meaning{isOK, isFail, isUnknown}, r.Is), r.From.At("is"),
			"%q: want one of ok, fail, unknown", r.Is)
		wrong.checkNames(answer{}, nil, r.When)
	}
}

// validateChange is like [spec.validateRequest] for a request that must not be sent twice.
func (s *spec) validateChange(wrong *mistakes, op *opSpec) {
	s.validateRequest(wrong, op)
	if op != nil {
		wrong.add(slices.Contains([]string{"", http.MethodGet, http.MethodHead}, op.Method),
			op.From.At("method"), "%q: want POST, PUT or the like; a GET may be sent twice", op.Method)
	}
}

// checkNames adds the errors of [text.checkNames].
func (m *mistakes) checkNames(data any, options map[string]string, all ...text) {
	for _, t := range all {
		if err := t.checkNames(data, options); err != nil {
			*m = append(*m, t.from.Wrong(err))
		}
	}
}
