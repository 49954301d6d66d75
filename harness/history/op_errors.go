package history

import "strings"

// unreadablePrefix is the error prefix of an operation whose response arrived but could not be
// interpreted.
const unreadablePrefix = "unreadable answer: "

// Unreadable returns the error text for an operation whose response could not be interpreted.
func Unreadable(text string) string { return unreadablePrefix + text }

// IsUnreadable reports whether the response to the operation could not be interpreted.
func (op *Op) IsUnreadable() bool { return strings.HasPrefix(op.Error, unreadablePrefix) }
