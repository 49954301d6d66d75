package mvcc

import (
	"fmt"

	"github.com/raftcheck/raftcheck/internal/class"
)

// report records a problem, unless a problem at a higher revision is known.
func (s *search) report(revision int64, kind class.Class, ops []int32, format string, args ...any) {
	if revision > s.problem.revision {
		s.problem = problem{revision, kind, fmt.Sprintf(format, args...), ops}
	}
}

// creatorOf returns the operation that created a revision, or nil.
func (s *search) creatorOf(revision int64) *op {
	if n := revision - 2; n >= 0 && n < int64(len(s.levels)) {
		return &s.ops[s.levels[n].by]
	}
	return nil
}

// reportMismatch reports that the answer of an operation is impossible.
func (s *search) reportMismatch(o *op, w mismatch, changed bool) {
	if o.lost || max(o.revision, o.old) <= s.problem.revision {
		return
	}
	ops := []int32{o.id}
	if w.what == noDiff { // the answer matches, but the change is impossible
		if !changed {
			s.report(o.revision, class.WrongRevision, ops,
				"%s was answered at revision %d, but changes nothing "+
					"there, and no other request created this revision.", s.name(o), o.revision)
			return
		}
		by := s.creatorOf(o.revision)
		if by == nil {
			s.report(o.revision, class.WrongRevision,
				ops, "%s changed a new store, and was answered at its "+
					"first revision.", s.name(o))
			return
		}
		s.report(o.revision, class.OneRevisionForTwoChanges, append(ops, by.id),
			"%s and %s both changed the store at revision %d.", s.name(by), s.name(o), o.revision)
		return
	}
	at := s.revision
	if o.old == 0 && o.revision > at {
		at = o.revision - 1 // it made this revision, and saw the one before
	}
	text := fmt.Sprintf("%s was answered at revision %d.", s.name(o), o.revision)
	if o.old != 0 {
		text = fmt.Sprintf("%s asked for revision %d.", s.name(o), o.old)
	}
	kind := class.WrongAnswer
	if w.key == "" {
		text += " The number of keys in the answer is not that in the store."
	} else {
		held := s.cells[w.key]
		for _, c := range s.changes { // before o itself, if it changes the key
			if c.key == w.key && c.now.revision == o.revision && o.old == 0 && w.what == branchDiff {
				held = c.old
			}
		}
		text += fmt.Sprintf(" At revision %d %s held %s", at, w.key, s.content(held))
		if by := s.creatorOf(held.revision); by != nil && by != o {
			text += ", by " + s.name(by)
			ops = append(ops, by.id)
		}
		switch {
		case w.what == branchDiff && o.failed:
			text += "; so the conditions held, but the answer says that they did not"
		case w.what == branchDiff:
			text += "; so the conditions did not hold, but the answer says that they did"
		case w.observed != nil:
			text += "; the answer has " +
				s.content(cell{w.observed.value, w.observed.revision, w.observed.version, 0})
			if w.observed.revision < held.revision {
				kind = class.StaleRead
			}
		case w.what == countDiff:
			text += "; the answer says otherwise"
		default:
			text += "; the answer does not have it"
		}
		text += "."
	}
	s.report(max(o.revision, o.old), kind, ops, "%s", text)
}

func (s *search) content(c cell) string {
	switch {
	case c.revision == 0:
		return "nothing"
	case c.version == 0:
		return fmt.Sprintf("%s of revision %d", c.value, c.revision)
	}
	return fmt.Sprintf("%s of revision %d (version %d)", c.value, c.revision, c.version)
}

// reportOutdated reports an operation that began after another had seen a later revision.
func (s *search) reportOutdated(early, o *op) {
	s.report(o.revision, class.RevisionWentBack, []int32{early.id, o.id},
		"%s was answered at revision %d. %s began after that, and was answered at revision %d.",
		s.name(early), early.revision, s.name(o), o.revision)
}

// reportSkipped reports a revision that no operation can have created.
func (s *search) reportSkipped(revision int64) {
	if revision <= s.problem.revision {
		return
	}
	var ops []int32
	text := fmt.Sprintf("No request can have created revision %d", revision)
	if at := s.from(revision); at < len(s.byRevision) {
		o := &s.ops[s.byRevision[at]]
		ops = append(ops, o.id)
		text += fmt.Sprintf(", but %s was answered at revision %d", s.name(o), o.revision)
	}
	if by := s.creatorOf(revision - 1); by != nil {
		ops = append(ops, by.id)
		text += fmt.Sprintf(". Revision %d was made by %s", revision-1, s.name(by))
	}
	s.report(revision, class.SkippedRevision, ops, "%s.", text)
}
