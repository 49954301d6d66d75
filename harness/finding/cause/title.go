package cause

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// KindDisplayName returns the display name of a failure without its message, such as "stale read"
// or "node crashed". name is the kind of the failure, or the class of one of its findings.
// If that class has its own display name, it takes precedence over the failure's.
func KindDisplayName(name string) string {
	if displayName := class.Class(name).DisplayName(); displayName != name {
		return displayName
	}
	failure, _ := Of(name)
	return class.Class(failure).DisplayName()
}

// Title returns the first part of a finding's headline, such as "Stale read on n1"; summary is the
// second part. name is as for [KindDisplayName]. The node is left out if it is empty or if the
// summary begins with it.
func Title(name, node, summary string) string {
	title := phrase.Capitalize(KindDisplayName(name))
	subject, _, _ := strings.Cut(strings.TrimPrefix(summary, "Node "), " ")
	if node == "" || strings.TrimSuffix(subject, ",") == node {
		return title
	}
	return title + " on " + node
}
