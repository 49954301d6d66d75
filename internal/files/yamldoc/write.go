package yamldoc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// plainText matches the strings that need no quotes, also inside brackets.
	plainText = regexp.MustCompile(`^[A-Za-z_/$][\w./$-]*(\?|@\d+)?$`)
	// plainValue also matches numbers, durations and several words.
	plainValue = regexp.MustCompile(`^[\w./][\w./=+-]*( [\w./=+-]+)*$`)
	// keyword matches the words that some YAML parser does not read as a string.
	keyword = regexp.MustCompile(`(?i)^(null|true|false|yes|no|on|off|y|n)$`)
)

// Scalar returns a string as YAML, on one line and without control characters.
func Scalar(text string) string {
	if plainText.MatchString(text) && !keyword.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// List returns strings as a YAML list on one line.
func List(texts []string) string {
	var scalars []string
	for _, text := range texts {
		scalars = append(scalars, Scalar(text))
	}
	return "[" + strings.Join(scalars, ", ") + "]"
}

// FlagValue is [Scalar] for a key whose value is parsed like the argument of a flag, whatever its
// type in YAML. It leaves numbers and booleans without quotes.
func FlagValue(text string) string {
	if plainValue.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}

// FromJSON returns a JSON value as YAML on one line. The empty text is null.
func FromJSON(value json.RawMessage) string {
	dec := json.NewDecoder(bytes.NewReader(value))
	dec.UseNumber()
	var v any
	_ = dec.Decode(&v) // v stays nil
	return flowText(v)
}

func flowText(v any) string {
	var parts []string
	switch v := v.(type) {
	case nil:
		return "null"
	case string:
		return Scalar(v)
	case []any:
		for _, element := range v {
			parts = append(parts, flowText(element))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, Scalar(key)+": "+flowText(v[key]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v)
}
