package apicheck

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

const pagesAdvice = `name its token under "next_page", or raise --op-timeout, which all pages share`

// markUnreadPages makes all rows of a read not compared if one has a list with unread pages: that
// its short lists agree says nothing about the long ones. An optional argument such as the size of
// a page spoils only its own row, if the list was read to its end without that argument.
func (t *table) markUnreadPages() {
	unread := map[string]api.Reason{} // by name
	for _, r := range t.rows() {
		why := r.UnreadPages()
		if why != "" && !slices.ContainsFunc(r.at.rows, r.isCoveredBy) {
			unread[r.Name] = why
		}
	}
	for _, r := range t.rows() {
		r.Between.NotCompared = cmp.Or(r.Between.NotCompared, unread[r.Name])
		if why := r.Across.NotCompared; unread[r.Name] == "" && why.IsAboutPages() {
			r.Between.NotCompared, r.Across.NotCompared = why, "" // it leaves no gap across a fault
		}
	}
}

// isCoveredBy reports whether wider has all pages of the same read with fewer arguments.
func (r *row) isCoveredBy(wider *row) bool {
	for name, arg := range wider.Args {
		if !slices.Equal(arg, r.Args[name]) {
			return false
		}
	}
	isAccepted := func(reply api.Reply) bool { return !reply.Refused }
	return wider.Name == r.Name && wider.UnreadPages() == "" &&
		slices.ContainsFunc(wider.Responses(), isAccepted)
}
