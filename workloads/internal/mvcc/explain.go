package mvcc

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// report records a problem, unless a problem at a higher revision is known.
func (s *search) report(
	revision int64, kind class.Class, ops []int32, expected, format string, args ...any,
) {
	if revision > s.problem.revision {
		s.problem = problem{revision, kind, fmt.Sprintf(format, args...), ops, expected}
	}
}

// creatorOf returns the operation that created a revision, or nil.
func (s *search) creatorOf(revision int64) *op {
	// The empty store has revision 1, so levels[0] created revision 2.
	if n := revision - 2; n >= 0 && n < int64(len(s.levels)) {
		return &s.ops[s.levels[n].creator]
	}
	return nil
}

// name returns words such as "a put of k1".
func (o *op) name() string {
	steps := o.steps[0]
	switch {
	case o.revokedLease != 0:
		return "a lease revocation"
	case len(steps) > 1, len(o.conditions) > 0:
		return "a transaction"
	case len(steps) == 0:
		return "a request"
	case steps[0].kind == stepPut:
		return "a put of " + opcheck.Short(steps[0].key)
	case steps[0].kind == stepDelete:
		return "a delete of " + opcheck.Short(steps[0].key)
	case steps[0].end == steps[0].key+"\x00":
		return "a read of " + opcheck.Short(steps[0].key)
	}
	return "a range read"
}

// reportImpossibleChange reports an operation whose response is right except for its revision.
func (s *search) reportImpossibleChange(o *op, changed bool) {
	switch creator := s.creatorOf(o.revision); {
	case !changed:
		s.report(o.revision, class.WrongRevision, []int32{o.id}, "an existing revision",
			"%s returned revision %d, although it changed nothing and no other request created that "+
				"revision.", o.name(), o.revision)
	case creator == nil:
		s.report(o.revision, class.WrongRevision, []int32{o.id}, "a new revision",
			"%s returned the empty store's revision %d, although every change must raise the revision.",
			o.name(), o.revision)
	default:
		s.report(o.revision, class.OneRevisionForTwoChanges, []int32{o.id, creator.id}, "a new revision",
			"%s and %s both created revision %d, although each change must get its own revision.",
			creator.name(), o.name(), o.revision)
	}
}

// reportMismatch reports that the response to an operation is impossible.
func (s *search) reportMismatch(o *op, diff mismatch, changed bool) {
	revision := max(o.revision, o.readRevision)
	if o.indeterminate || revision <= s.problem.revision {
		return
	}
	if diff.kind == noDiff {
		s.reportImpossibleChange(o, changed)
		return
	}
	seenRevision := s.revision
	if o.readRevision == 0 && o.revision > seenRevision {
		seenRevision = o.revision - 1 // o created its revision, so it saw the previous revision
	}
	evidence := fmt.Sprintf("The response had revision %d.", o.revision)
	if o.readRevision != 0 {
		evidence = fmt.Sprintf("The request asked for revision %d.", o.readRevision)
	}
	kind, ops := class.WrongAnswer, []int32{o.id}
	if diff.key == "" {
		s.report(revision, kind, ops, "another number of keys", "%s returned a number of keys that "+
			"did not match the store at revision %d.\n%s", o.name(), seenRevision, evidence)
		return
	}
	held := s.cells[diff.key]
	for _, c := range s.changes { // if o changed the key, use the content before that change
		if c.key == diff.key && c.after.revision == o.revision && o.readRevision == 0 &&
			diff.kind == branchDiff {
			held = c.before
		}
	}
	if creator := s.creatorOf(held.revision); creator != nil && creator != o {
		ops = append(ops, creator.id)
	}
	did, expected := "returned nothing for "+opcheck.Short(diff.key), s.describeCell(held)
	switch {
	case diff.kind == branchDiff && o.conditionsFailed:
		did, expected = "reported that its conditions failed", "conditions that hold"
	case diff.kind == branchDiff:
		did, expected = "reported that its conditions held", "conditions that fail"
	case diff.observed != nil:
		did = "returned " + s.describeCell(cell{diff.observed.value, diff.observed.revision,
			diff.observed.version, 0})
		if diff.observed.revision < held.revision {
			kind = class.StaleRead
		}
	case diff.kind == countDiff:
		did, expected = "miscounted its keys", "another number of keys"
	}
	s.report(revision, kind, ops, expected, "%s %s, although %s held %s at revision %d.\n%s",
		o.name(),
		did, opcheck.Short(diff.key), s.describeCell(held), seenRevision, evidence)
}

// describeCell returns the content of a key for use in a finding.
func (s *search) describeCell(c cell) string {
	switch {
	case c.revision == 0:
		return "nothing"
	case c.version == 0:
		return fmt.Sprintf("%s (mod revision %d)", c.value, c.revision)
	}
	return fmt.Sprintf("%s (mod revision %d, version %d)", c.value, c.revision, c.version)
}

// reportOutdated reports an operation that began after another had seen a later revision.
func (s *search) reportOutdated(early, o *op) {
	expected := fmt.Sprintf("revision %d or newer", early.revision)
	s.report(o.revision, class.RevisionWentBack, []int32{o.id, early.id}, expected,
		"%s returned revision %d, although %s had returned revision %d before this request began.",
		o.name(), o.revision, early.name(), early.revision)
}

// reportSkipped reports a revision that no operation can have created.
func (s *search) reportSkipped(revision int64) {
	if revision <= s.problem.revision {
		return
	}
	var ops []int32
	text := fmt.Sprintf("no recorded request accounts for revision %d.", revision)
	if at := s.positionOf(revision); at < len(s.byRevision) {
		o := &s.ops[s.byRevision[at]]
		ops = append(ops, o.id)
		text = fmt.Sprintf("%s returned revision %d, although %s", o.name(), o.revision, text)
	}
	if creator := s.creatorOf(revision - 1); creator != nil {
		ops = append(ops, creator.id)
		text += fmt.Sprintf("\nRevision %d was created by %s.", revision-1, creator.name())
	}
	s.report(revision, class.SkippedRevision, ops, "", "%s", text)
}
