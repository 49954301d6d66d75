package history

import "strings"

// unreadable is the error prefix of an operation whose response arrived but could not be
// interpreted.
const unreadable = "unreadable answer: "

// Unreadable returns the error text for an operation whose response could not be interpreted.
func Unreadable(text string) string { return unreadable + text }

// IsUnreadable reports whether the response to the operation could not be interpreted.
func (op *Op) IsUnreadable() bool { return strings.HasPrefix(op.Error, unreadable) }
