package importer

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// listElements holds the elements of a compact JSON list, or none if the value is not a list.
// Elements after the third are counted but not stored.
type listElements struct {
	items [3][]byte
	n     int
}

// splitList splits a JSON list into its elements.
func splitList(value []byte) (list listElements, isList bool) {
	if len(value) < 2 || value[0] != '[' {
		return list, false
	}
	for _, element := range ednjson.Members(value) {
		if list.n < len(list.items) {
			list.items[list.n] = element
		}
		list.n++
	}
	return list, true
}

func isNull(value []byte) bool { return len(value) == 0 || string(value) == "null" }

// isScalar reports whether value can be a key: it is not a list, an object or null.
func isScalar(value []byte) bool {
	return !isNull(value) && value[0] != '[' && value[0] != '{'
}

func isInteger(value []byte) bool {
	_, ok := parseInteger(value)
	return ok
}

// member returns the first member of a JSON object that has one of the names, or nil.
func member(object []byte, names ...string) []byte {
	for name, value := range ednjson.Members(object) {
		if slices.Contains(names, string(name)) {
			return value
		}
	}
	return nil
}

// parseInteger parses a JSON integer.
func parseInteger(value []byte) (n int64, ok bool) {
	if len(value) == 0 || value[0] != '-' && (value[0] < '0' || value[0] > '9') {
		return 0, false
	}
	n, err := strconv.ParseInt(string(value), 10, 64)
	return n, err == nil
}

// textOf returns the content of a JSON string, or the JSON text of any other value.
func textOf(value []byte) string {
	if len(value) < 2 || value[0] != '"' {
		return string(value)
	}
	inner := value[1 : len(value)-1]
	for _, c := range inner {
		if c == '\\' {
			var text string
			if json.Unmarshal(value, &text) == nil {
				return text
			}
			break
		}
	}
	return string(inner)
}

// nameOf returns a name without its leading colon, or "" for null.
func nameOf(value []byte) string {
	if string(value) == "null" {
		return ""
	}
	text := textOf(value)
	if len(text) > 1 && text[0] == ':' {
		return text[1:]
	}
	return text
}

// keyCache caches the text of keys, which repeat often. 3, "3" and 3.0 are the same key.
type keyCache map[string]string

// of returns the text of the key with a JSON value. The empty string keeps its quotes, since an
// empty text means that an operation has no key.
func (k keyCache) of(value []byte) string {
	key, known := k[string(value)]
	if !known {
		key = textOf(value)
		if value[0] != '"' {
			key = canonicalText(value)
		} else if key == "" {
			key = string(value)
		}
		k[string(value)] = key
	}
	return key
}

// orNull returns value, or null if value is empty.
func orNull(value []byte) []byte {
	if len(value) == 0 {
		return []byte("null")
	}
	return value
}

// isEmpty reports whether value is missing, null or a zero value.
func isEmpty(value []byte) bool {
	switch string(value) {
	case "", "null", "false", "0", `""`, "[]", "{}":
		return true
	}
	return false
}
