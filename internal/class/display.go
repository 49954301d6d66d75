package class

import "cmp"

// DisplayName returns the name that reports show for the class. Unlike the class, it may change in
// any release.
func (c Class) DisplayName() string { return cmp.Or(displayNames[c], string(c)) }

// displayNames has the classes whose stored names are not what an engineer would call the bug.
var displayNames = map[Class]string{
	// Anomalies that clients see.
	AnswerFromFuture: "response from the future",
	AppliedTwice:     "write applied twice",
	OneTokenForTwo:   "duplicate fencing token",
	Overdrawn:        "negative balance",
	RefusedButDone:   "rejected write applied",
	WrongAnswer:      "wrong response",

	// Raft's rules.
	AcknowledgedBeforeItWasSaved: "entries acknowledged before fsync",
	AnotherAnswerThanLog:         "response contradicts the log",
	StoodWithoutAsking:           "election without pre-vote",
	VotedBeforeItWasSaved:        "vote sent before fsync",

	// Nodes, and gaps in a test.
	DoesNotStart:     "cluster did not start",
	UnreadableAnswer: "unreadable response",
}
