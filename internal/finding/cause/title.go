package cause

import (
	"strings"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// KindDisplayName returns what reports call a failure, given its name or the class of a finding
// that shows it: "stale read", "node crashed". It leaves out the message. A class with a display
// name of its own keeps that name.
func KindDisplayName(name string) string {
	name = Kind(name)
	if own := class.Class(name).DisplayName(); own != name {
		return own
	}
	failure, _ := Of(name)
	return class.Class(failure).DisplayName()
}

// Title returns the words before the summary in a headline, such as "Stale read on n1". name is as
// for [KindDisplayName]. The node may be empty, and is left out if the summary is about it anyway.
func Title(name, node, summary string) string {
	title := phrase.Capitalize(KindDisplayName(name))
	subject, _, _ := strings.Cut(strings.TrimPrefix(summary, "Node "), " ")
	if node == "" || strings.TrimSuffix(subject, ",") == node {
		return title
	}
	return title + " on " + node
}
