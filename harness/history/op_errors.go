package history

import "strings"

// unreadablePrefix is the error prefix of an operation whose response arrived but could not be
// interpreted.
const unreadablePrefix = "unreadable answer: "

// Unreadable returns the error text for an operation whose response could not be interpreted.
func Unreadable(text string) string { return unreadablePrefix + text }

// IsUnreadable reports whether the response to the operation could not be interpreted.
func (op *Op) IsUnreadable() bool { return strings.HasPrefix(op.Error, unreadablePrefix) }

// harnessErrorPrefix begins the error of an operation that raftcheck did not send to the node, or
// whose response raftcheck lost.
const harnessErrorPrefix = "raftcheck itself: "

// OwnTrouble marks text as a harness error, for use as [Op.Error]: raftcheck itself could not carry
// out the operation, so the error says nothing about the node.
func OwnTrouble(text string) string {
	if strings.HasPrefix(text, harnessErrorPrefix) {
		return text
	}
	return harnessErrorPrefix + text
}

// IsOwnTrouble reports whether the operation ended with a harness error; see [OwnTrouble].
func (op *Op) IsOwnTrouble() bool { return strings.HasPrefix(op.Error, harnessErrorPrefix) }
