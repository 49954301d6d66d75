package history

import "strings"

// HelperLost is the observation that one of raftcheck's own processes ended: the agent of a node,
// or the client driver.
const HelperLost = "helper_lost"

// LastWords is the observation of the end of a node's log, after the node exited by itself.
const LastWords = "last_words"

// FinalMembers is the observation of the voting members that a node names at the end of a run.
const FinalMembers = "final_members"

// Starved is the observation that a node waited for a CPU, or for the file system that
// injects disk faults, for most of about a second.
const Starved = "starved"

// ownTrouble begins the error of an operation that raftcheck did not send to the node, or whose
// response raftcheck lost.
const ownTrouble = "raftcheck itself: "

// OwnTrouble returns the error of an operation that raftcheck itself could not carry out. The error
// says nothing about the node.
func OwnTrouble(text string) string {
	if strings.HasPrefix(text, ownTrouble) {
		return text
	}
	return ownTrouble + text
}

// IsOwnTrouble reports whether raftcheck itself caused the operation's error.
func (op *Op) IsOwnTrouble() bool { return strings.HasPrefix(op.Error, ownTrouble) }
