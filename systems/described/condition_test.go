package described

import (
	"fmt"
	"strings"
	"testing"
)

// withCondition returns a file whose put is ok if a condition holds.
func withCondition(when string) string {
	return strings.Replace(file, "status: [200, 204]", fmt.Sprintf("when: %q", when), 1)
}

func TestAConditionThatAlwaysPrintsTextIsRefused(t *testing.T) {
	for _, when := range []string{".Null", "{{.Status}} == 200", "{{if .Null}}yes{{else}}no{{end}}"} {
		wantValidationError(t, withCondition(when), "the condition always holds")
	}
}

func TestAValueWithADefaultKeepsAZero(t *testing.T) {
	s := open(t, strings.Replace(file, `"{{.JSON.value}}"`, `'{{or .JSON.value ""}}'`, 1), nil)
	for body, want := range map[string]string{`{"value":0}`: "=0", `{}`: "="} {
		n, _ := serve(t, s, 200, body)
		if got := describeGet(dial(t, s, n).Get(t.Context(), "k")); got != want {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
}
