package ednjson

import "bytes"

// isTag reports whether the # at i begins a tag, that is, whether a name or a namespace follows.
func (s *scanner) isTag() bool {
	if s.i+1 >= len(s.b) {
		return false
	}
	c := s.b[s.i+1]
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == ':'
}

// tag skips a tag.
func (s *scanner) tag() error {
	_, err := s.token(1)
	return err
}

// dispatch appends the form that begins with a #.
func (s *scanner) dispatch(depth int) error {
	if s.i+1 == len(s.b) {
		return s.end()
	}
	switch c := s.b[s.i+1]; c {
	case '{':
		s.i += 2
		return s.list('}', depth+1, true)
	case '\'': // a var
		s.i += 2
		return s.value(depth + 1)
	case '"': // a regular expression, in which a backslash is literal
		return s.pattern()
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
		return s.value(depth + 1)
	case '<': // an object that Clojure cannot print readably
		return s.unreadable()
	}
	if !s.isTag() {
		return s.fail("%q is not allowed here", s.b[s.i:min(s.i+2, len(s.b))])
	}
	if err := s.tag(); err != nil {
		return err
	}
	return s.value(depth + 1)
}

func (s *scanner) pattern() error {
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
	return s.end()
}

// unreadable appends something like #<Object java.lang.Object@1f2a> as a string. The form ends with
// the bracket that closes the first angle bracket.
func (s *scanner) unreadable() error {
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
	return s.end()
}
