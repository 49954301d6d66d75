package check

import "testing"

func TestIncludeRanksVerdictsLikeMerge(t *testing.T) {
	all := []Validity{Unknown, Valid, Invalid, NotObservable}
	for _, outer := range all[:3] {
		for _, inner := range all {
			res := Result{Validity: outer, Reason: outer.String()}
			res.Include(Result{Validity: inner, Reason: inner.String()})
			want := Merge(outer, inner)
			hidesUnknown := want == Invalid && (outer == Unknown || inner == Unknown)
			if res.Validity != want || res.Reason != want.String() ||
				hidesUnknown != (res.Unexamined == "unknown") {
				t.Errorf("%v includes %v: got %+v, want %v", outer, inner, res, want)
			}
		}
	}
}

func TestOnlyNeverHidesWhatWasNotExamined(t *testing.T) {
	for unexamined, want := range map[string]Validity{"": Valid, "2 of 3 keys": Unknown} {
		res := Result{Validity: Invalid, Findings: []Finding{{}}, Unexamined: unexamined}
		if got := res.Only(func(Finding) bool { return false }); got.Validity != want {
			t.Errorf("unexamined %q: got %v, want %v", unexamined, got.Validity, want)
		}
	}
}
