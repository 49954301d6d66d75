package timeline

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The tests of the checker node-health exercise the exemptions, on whole histories.

func TestTheManualListsTheCrashExemptions(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/PROMISES.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "#### Exempt crashes\n")
	section, _, _ = strings.Cut(section, "\n#")
	var got, want []string
	for _, m := range regexp.MustCompile("(?m)^\\| `(.*?)` ").FindAllStringSubmatch(section, -1) {
		got = append(got, m[1])
	}
	for _, row := range crashExemptions {
		want = append(want, row.name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the manual has %q, want %q", got, want)
	}
}
