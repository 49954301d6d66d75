package models

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// setTally counts the elements by what happened to them.
type setTally struct {
	Elements int `json:"elements"`
	Reads    int `json:"reads"`
	// Stable elements were in every read that had to return them.
	Stable int `json:"stable"`
	// NeverRead elements were acknowledged, but their set was not read after that.
	NeverRead int `json:"never_read"`
	// Indeterminate counts the adds that got no response and whose element was never read.
	Indeterminate int            `json:"indeterminate"`
	Classes       map[string]int `json:"violations,omitempty"`

	unread     *element // an example of NeverRead
	ev         *opcheck.Evaluation
	finalStart time.Duration // when the last round of final reads began
}

// classesBySeverity lists the classes of violations, permanent losses first.
var classesBySeverity = class.Names(class.LostElement, class.LostOnNode, class.Phantom,
	class.RefusedButDone, class.Duplicated, class.StaleRead, class.TornRead)

// summarize fills in the summary and the details of the result, and sorts its findings. untested
// says why the reads did not test the sets, or is empty.
func (t *setTally) summarize(sets int) (untested string) {
	res := &t.ev.Result
	res.Summary = fmt.Sprintf("%s in %s, %s; %d stable, %d indeterminate and never seen",
		phrase.Count(t.Elements, "element"), phrase.Count(sets, "set"), phrase.Count(t.Reads, "read"),
		t.Stable, t.Indeterminate)
	slices.SortStableFunc(res.Findings, func(a, b check.Finding) int {
		return cmp.Or(
			cmp.Compare(slices.Index(classesBySeverity, a.Class), slices.Index(classesBySeverity, b.Class)),
			cmp.Compare(a.Time, b.Time), cmp.Compare(a.Text, b.Text))
	})
	res.Details = payload.JSON(t)
	switch {
	case t.NeverRead > 0:
		return t.ev.Untested(unreadElements(t.NeverRead, t.unread))
	case t.Stable == 0:
		return t.ev.Untested(errNoElementRead)
	}
	return ""
}
