package ednjson

import "bytes"

// isTag reports whether the # at the current offset begins a tag. It does if a letter follows, as
// in #inst, or the colon of a namespace.
func (s *scanner) isTag() bool {
	if s.i+1 >= len(s.b) {
		return false
	}
	c := s.b[s.i+1]
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == ':'
}

// skipTag skips a tag.
func (s *scanner) skipTag() error {
	_, err := s.token(1)
	return err
}

// appendDispatchForm appends the form that begins with a #.
func (s *scanner) appendDispatchForm(depth int) error {
	if s.i+1 == len(s.b) {
		return s.endOfBuffer()
	}
	switch c := s.b[s.i+1]; c {
	case '{':
		s.i += 2
		return s.appendList('}', depth+1, true)
	case '\'': // a var
		s.i += 2
		return s.appendValue(depth + 1)
	case '"': // a regular expression, in which a backslash is literal
		return s.appendRegexp()
	case '#': // ##NaN, ##Inf, ##-Inf
		t, err := s.token(2)
		if err != nil {
			return err
		}
		s.out = appendText(s.out, t)
		return nil
	case ':': // a map with namespaced keys; the namespace is ignored
		if _, err := s.token(1); err != nil {
			return err
		}
		return s.appendValue(depth + 1)
	case '<': // an object that Clojure cannot print readably
		return s.appendUnreadable()
	}
	if !s.isTag() {
		return s.errorf("%q is not allowed here", s.b[s.i:min(s.i+2, len(s.b))])
	}
	if err := s.skipTag(); err != nil {
		return err
	}
	return s.appendValue(depth + 1)
}

// appendRegexp appends a regular expression, #"...", as a string.
func (s *scanner) appendRegexp() error {
	for i := s.i + 2; i < len(s.b); i++ {
		switch s.b[i] {
		case '\\':
			i++
		case '"':
			s.out = appendText(s.out, s.b[s.i+2:i])
			s.i = i + 1
			return nil
		}
	}
	return s.endOfBuffer()
}

// appendUnreadable appends something like #<Object java.lang.Object@1f2a> as a string. The form
// ends with the bracket that closes the first angle bracket.
func (s *scanner) appendUnreadable() error {
	depth := 0
	for i := s.i + 1; i < len(s.b); i++ {
		switch s.b[i] {
		case '<':
			depth++
		case '>':
			if depth--; depth > 0 {
				continue
			}
			s.out = appendText(s.out, bytes.TrimSpace(s.b[s.i:i+1]))
			s.i = i + 1
			return nil
		}
	}
	return s.endOfBuffer()
}
