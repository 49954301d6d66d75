package history

import "strings"

// HelperLost is the [Op.F] of the observation that one of raftcheck's own processes ended: the
// agent of a node, or the client driver.
const HelperLost = "helper_lost"

// LastWords is the [Op.F] of the observation that holds the last lines of a node's log, after the
// node exited by itself.
const LastWords = "last_words"

// FinalMembers is the [Op.F] of the observation that holds the voters which a node lists at the end
// of a run.
const FinalMembers = "final_members"

// Starved is the [Op.F] of the observation that a node spent most of a sampling interval (about a
// second) waiting for a CPU, or for the file system that injects disk faults.
const Starved = "starved"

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
