package ednjson

import (
	"iter"

	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

// Members iterates over the members of a compact JSON object or list. List elements have no names.
// It stops at the first syntax error.
func Members(object []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		if len(object) < 2 || object[0] != '{' && object[0] != '[' {
			return
		}
		for i := 1; i < len(object)-1; {
			n := jsonscan.Extent(object[i:])
			var name []byte
			if object[0] == '{' {
				if n < 2 || i+n+1 >= len(object) {
					return
				}
				name = object[i+1 : i+n-1]
				i += n + 1 // the colon
				n = jsonscan.Extent(object[i:])
			}
			if n == 0 || !yield(name, object[i:i+n]) {
				return
			}
			i += n + 1 // the comma
		}
	}
}

// EntriesOf returns the members of a JSON object, or nil for any other value.
func EntriesOf(object []byte) (all []Entry) {
	if object[0] != '{' {
		return nil
	}
	for name, value := range Members(object) {
		all = append(all, Entry{Key: name, Value: value})
	}
	return all
}
