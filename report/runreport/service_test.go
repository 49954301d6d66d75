package runreport

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
)

func TestExemptOutagesBeyondTheExamplesAreCounted(t *testing.T) {
	o := outage.Outage{Exemptions: []outage.Exemption{{Name: "no quorum"}}}
	o.Gap = timeline.Interval{From: time.Second, To: 8 * time.Second}
	details, err := json.Marshal(map[string]any{"examples": []outage.Outage{o},
		"exemptions": map[string]int{"no quorum": 12}})
	if err != nil {
		t.Fatal(err)
	}
	r := build(sample{Verdict: check.Valid, Results: []check.Result{
		{Checker: "availability", Validity: check.Valid, Notes: []string{"a note"}, Details: details}}})
	if got := r.clusterOutageLanes().Omitted; got != 11 {
		t.Errorf("%d outages are counted as not drawn, want 11", got)
	}
	const want = "12 outages (longest: at least 7.00 s)"
	if got := briefOf(t, r); !strings.Contains(got, want) {
		t.Errorf("want %q in\n%s", want, got)
	}
}

func TestAFindingHidesNoNoteAboutUsage(t *testing.T) {
	r := &Report{Properties: []check.Result{
		{Checker: check.Rest{}.Name(), Findings: []check.Finding{{Node: "n1"}}}}}
	if err := json.Unmarshal([]byte(`[{"node":"n1","notes":["grew"]}]`), &r.Usage); err != nil {
		t.Fatal(err)
	}
	if got := serviceNotes(r); len(got) != 1 {
		t.Errorf("got the notes %q, want that n1 grew", got)
	}
}

func TestAGroupWithoutRequestsIsNotCalledChecked(t *testing.T) {
	r := &Report{Properties: []check.Result{{Checker: check.Availability{}.Name(),
		Details: []byte(`{"checked_ns":9,"worked_ns":10,"unused_groups":["b","c"]}`)}}}
	const want = "availability checked for 90 % of the time, but not for groups b and c, which got " +
		"no separate requests"
	if got := availabilitySummary(r); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
