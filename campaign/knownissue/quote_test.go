package knownissue

import (
	"regexp"
	"strings"
	"testing"
)

func TestEvidenceMayQuoteALineWithItsFunction(t *testing.T) {
	const line = "panic: runtime error: integer divide by zero"
	found := logged(t, line+"\n\ngoroutine 1 [running]:\nmain.apply(0x0)\n")
	released := `n1 panicked with "runtime error: integer divide by zero, in main.apply".` +
		"\nLine 1 of n1's log:\n  " + line + ", in main.apply"
	if !strings.Contains(found[0].Text, "log, with the function from its stack trace:\n") {
		t.Errorf("the text does not say that the function is not in the line:\n%s", found[0].Text)
	}
	pattern := regexp.QuoteMeta(released) + "$"
	entry := "  - {name: x, until: 2999-01-01, evidence: " + quote(pattern) + "}"
	if got := news(paste(t, entry, today), stored(t, found)); got != "" {
		t.Errorf("%q is new, with\n%s", got, entry)
	}
}
