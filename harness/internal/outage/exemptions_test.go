package outage

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// The checkers' tests exercise the exemptions, on whole histories.

func TestTheManualHasTheTable(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/PROMISES.md")
	if err != nil {
		t.Fatal(err)
	}
	var got, want []string
	row := regexp.MustCompile("(?m)^\\| `(.*?)` \\|.*\\| (exempt|unknown) \\|$")
	for _, m := range row.FindAllStringSubmatch(string(manual), -1) {
		got = append(got, m[1]+": "+m[2])
	}
	results := map[Verdict]string{Exempt: "exempt", Undecided: "unknown"}
	for _, e := range exemptions {
		want = append(want, e.name+": "+results[e.verdict])
	}
	if !slices.Equal(got, want) {
		t.Errorf("the manual has %q, want %q", got, want)
	}
}
