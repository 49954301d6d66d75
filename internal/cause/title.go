package cause

import (
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// DisplayName returns what reports call a failure, given its name or the class of a finding that
// shows it: "stale read", "node crashed". It leaves out the message.
func DisplayName(name string) string {
	failure, _ := Of(Kind(name))
	return class.Class(failure).DisplayName()
}

// Title returns the words that begin a headline, such as "Stale read on n1". name is as for
// [DisplayName], and node may be empty.
func Title(name, node string) string {
	title := phrase.Capitalize(DisplayName(name))
	if name == string(class.Never) { // such a finding alone proves no outage
		title = "Recovery not confirmed"
	}
	if node == "" {
		return title
	}
	return title + " on " + node
}
