package linearizability

import (
	"strconv"
	"strings"
)

// stepCounter is the [Model.Step] of a counter. A change adds or subtracts its argument, or 1 if it
// has none. Its response may give the new count as {"sum":10}; a change without an argument may
// also give the count as a plain number.
func stepCounter(state string, op *Operation) []string {
	n, err := strconv.ParseInt(state, 10, 64)
	if err != nil {
		return nil
	}
	switch op.F {
	case "read", "get":
		if op.Answered && op.Answer != state && (n != 0 || op.Answer != "null") {
			return nil
		}
		return []string{state}
	}
	delta := int64(1)
	if op.Arg != "null" {
		if delta, err = strconv.ParseInt(op.Arg, 10, 64); err != nil {
			return nil
		}
	}
	if strings.HasPrefix(op.F, "decr") {
		delta = -delta
	}
	next := strconv.FormatInt(n+delta, 10)
	sum, hasSumField := strings.CutPrefix(op.Answer, `{"sum":`)
	if op.Answered && (hasSumField || op.Arg == "null" && sum != "null") &&
		strings.TrimSuffix(sum, "}") != next {
		return nil
	}
	return []string{next}
}
