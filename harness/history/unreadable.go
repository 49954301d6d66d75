package history

import "strings"

// unreadable is the error prefix of an operation whose answer arrived but could not be interpreted.
const unreadable = "unreadable answer: "

// Unreadable returns the error text for an operation whose answer could not be interpreted.
func Unreadable(text string) string { return unreadable + text }

// IsUnreadable reports whether the answer to the operation could not be interpreted.
func (op *Op) IsUnreadable() bool { return strings.HasPrefix(op.Error, unreadable) }
