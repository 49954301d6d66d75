package check

import (
	"fmt"
	"strings"
	"testing"
)

// reports adds a status of n1 that lasts for a second.
func (r *run) reports(role string, term int) *run {
	r.see("status", "n1", fmt.Sprintf(`{"role":%q,"leader":"n1","term":%d}`, role, term))
	return r.wait(1000).see("status", "n2", "{}")
}

func TestMonotonicTerms(t *testing.T) {
	restarts := func(role, harm string) func(*run) {
		return func(r *run) {
			r.reports(role, 5).harm(harm, func() { r.see("exit", "n1", `{"code":137,"asked":true}`) })
			r.reports("follower", 1)
		}
	}
	testChecker(t, monotonicTerms{}, []checkCase{
		{name: "no terms", run: func(r *run) { r.reports("leader", 0) }, want: NotObservable},
		{name: "a leader forgets its term", run: restarts("leader", "ends_process"), want: Invalid,
			says: "from 5 to 1 after a restart"},
		{name: "a power failure is no excuse", run: restarts("leader", "loses_data"), want: Invalid},
		{name: "a follower had not synced", run: restarts("follower", "ends_process"), want: Valid},
		{name: "the disk was replaced", run: restarts("leader", "shortens_files"), want: Valid},
		{name: "the node joined again", run: restarts("leader", "changes_members"), want: Valid},
		{name: "a running process", want: Invalid, says: "from 5 to 4 without a restart",
			run: func(r *run) { r.reports("follower", 5).reports("follower", 4) }},
		{name: "the term of a pre-vote", want: Valid,
			run: func(r *run) { r.see("status", "n1", `{"term":6}`).reports("follower", 5) }},
		{name: "a single poll", want: Valid, run: func(r *run) {
			r.reports("leader", 5).see("status", "n1", `{"leader":"n2","term":4}`)
			r.wait(200).reports("follower", 6)
		}},
	})
}

func TestAnIndexThatFallsWithinAProcessGetsANote(t *testing.T) {
	r := new(run).see("status", "n1", `{"commit":90}`).see("exit", "n1", "{}")
	r.see("status", "n1", `{"commit":70}`).see("status", "n1", `{"commit":60}`)
	notes := monotonicTerms{}.Check(t.Context(), &Input{History: &r.h}).Notes
	if len(notes) != 1 || !strings.Contains(notes[0], "commit index of n1 fell from 70 to 60") {
		t.Errorf("got the notes %q", notes)
	}
}
