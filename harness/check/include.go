package check

import (
	"cmp"
	"slices"
)

// severity ranks the verdicts as [Merge] does.
func (v Validity) severity() int {
	return slices.Index([]Validity{NotObservable, Valid, Unknown, Invalid}, v)
}

// Include adds the result of a checker that r's checker contains. The worse verdict wins, with its
// reason and its findings, so r is never Valid if part is Unknown. If one result is Invalid and the
// other Unknown, the reason for the latter becomes [Result.Unexamined].
func (r *Result) Include(part Result) {
	lesser := part
	switch {
	case part.Validity == r.Validity:
		r.Findings = append(r.Findings, part.Findings...)
		if part.BlockedBy != r.BlockedBy {
			r.BlockedBy = ""
		}
	case part.Validity.severity() > r.Validity.severity():
		lesser = *r
		r.Validity, r.Reason, r.Code = part.Validity, part.Reason, part.Code
		r.Findings, r.BlockedBy = part.Findings, part.BlockedBy
	}
	r.Unexamined = cmp.Or(r.Unexamined, part.Unexamined)
	if r.Validity == Invalid && lesser.Validity == Unknown {
		r.Unexamined = cmp.Or(r.Unexamined, lesser.Reason)
	}
}

// Only returns r without the violations that keep rejects. An Invalid result that loses all its
// findings becomes Valid, or Unknown if its checker left something unexamined.
func (r Result) Only(keep func(Finding) bool) Result {
	if r.Validity != Invalid {
		return r
	}
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return !keep(f) })
	switch {
	case len(r.Findings) > 0:
		r.Reason = r.Findings[0].Summary()
	case r.Unexamined != "":
		r.Validity, r.Reason = Unknown, "the check left out "+r.Unexamined
	default:
		r.Validity, r.Reason = Valid, ""
	}
	return r
}
