package runreport

import "testing"

func TestFaultNamesThePointOfItsEvidence(t *testing.T) {
	for evidence, want := range map[string]string{
		`{"point":"sync log"}`:                            "f at sync log",
		`{"event":"voted","struck":{"point":"sync log"}}`: "f at sync log",
		`[1]`: "f",
	} {
		point := failpointIn([]byte(evidence))
		if got := FaultText(Fault{Name: "f", Outcome: Installed, Point: point}); got != want {
			t.Errorf("%s: got %q, want %q", evidence, got, want)
		}
	}
}
