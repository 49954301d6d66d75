package runreport

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestASummaryHasALineOfFaults(t *testing.T) {
	few := []FaultCount{{Name: "kill", Installed: 1, Skipped: 2}, {Name: "pause", Installed: 2},
		{Name: "partition-leader", Indeterminate: 1}, {Name: "freeze", Skipped: 1}}
	many := append(few, FaultCount{Name: "partition-minority", Installed: 2},
		FaultCount{Name: "membership-transfer", Installed: 1},
		FaultCount{Name: "membership-remove", Installed: 1},
		FaultCount{Name: "reactive-leader-kill", Installed: 1})
	for want, counts := range map[string][]FaultCount{
		"none": nil,
		"pause x2, kill, partition-leader; 3 skipped":                                      few,
		"partition-* x3, membership-* x2, pause x2, kill, reactive-leader-kill; 3 skipped": many,
	} {
		if got := (&textWriter{proseWidth: 96}).countFaults(counts); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestASummaryWrapsTheWholeExplanationOfEachFailure(t *testing.T) {
	long := strings.Repeat("The store did something that takes many words to explain. ", 5)
	first, second := long+"First end.", long+"Second end."
	var b strings.Builder
	err := build(brokenBy(check.Finding{Class: "odd", Time: time.Second, Text: first},
		check.Finding{Class: "strange", Time: 30 * time.Second, Text: second})).
		WriteText(&b, Options{Brief: true})
	words := strings.Join(strings.Fields(b.String()), " ")
	if err != nil || !strings.Contains(words, first) || !strings.Contains(words, second) {
		t.Errorf("got the error %v, and not both explanations in\n%s", err, &b)
	}
	for line := range strings.SplitSeq(b.String(), "\n") {
		if len(line) > defaultWidth {
			t.Errorf("this line is too long: %s", line)
		}
	}
}

func TestTheSummaryAndTheBannerShowSeparateOutages(t *testing.T) {
	refusal := func(from time.Duration, why string) check.Finding {
		to := from + 5*time.Second
		return check.Finding{Class: "unavailable", Text: "It said " + why + ".", Time: from, Until: to,
			Outage: &check.Outage{Scope: "cluster", From: from, To: to, State: "the leader refuses",
				Error: why}}
	}
	in := brokenBy(refusal(10*time.Second, "read-only"), refusal(40*time.Second, "expired"))
	in.Run.Replay = "raftcheck replay RUN"
	var summary, page strings.Builder
	r := build(in)
	err := errors.Join(r.WriteText(&summary, Options{Brief: true}), r.WriteHTML(&page))
	if err != nil {
		t.Fatal(err)
	}
	banner, _, _ := strings.Cut(page.String(), "</header>")
	for _, text := range []string{summary.String(), banner} {
		for _, why := range []string{"read-only", "expired"} {
			if !strings.Contains(text, "It said "+why) || !strings.Contains(text, "refuses; error: "+why) {
				t.Errorf("want the outage with %q and its command in\n%s", why, text)
			}
		}
	}
}
