package trial

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
)

var (
	noEdit   = strings.NewReplacer()
	harmless = func(*shop, string) {}
)

func wantMatches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("no match for %s in:\n%s", pattern, text)
		}
	}
}

func TestTrialsCorrectADraft(t *testing.T) {
	got := tryShop(t, noEdit, harmless)
	wantMatches(t, got.text,
		`open-shelf: .* json: \{label: \$new_\w+\}, weight: 2, capture: \{which: outcome.handle\}\}`,
		`stock: .*/shelves/\$which/items, json: \{note: \$name\?, kind: \$kind, amount: \$amount\?\}\}`,
		`close-shelf: .*/shelves/\$which\}`, `kind: \[(box, bag|bag, box)`, `amount: \[1, 2, 5, (0|-1)\]`,
		`(?s)ticket: \{method: GET.*\n  reads:.*\n    inventory: \{method: POST`)
	if got.clusters != 1 || len(got.Harms) > 0 {
		t.Errorf("got %d clusters, and the harms %v", got.clusters, got.Harms)
	}
}

func TestWhatTheUserHasEditedStays(t *testing.T) {
	const line = "    inventory: {method: POST, path: /inventory, weight: 3}\n"
	got := tryShop(t, strings.NewReplacer("    inventory: {method: POST, path: /inventory}\n", line,
		"number: [1, 2, 5, 0, -1]", "number: [7, -7]"), harmless)
	wantMatches(t, got.text, `(?s)`+regexp.QuoteMeta(line)+`.*\n  reads:`, `number: \[7, -7\]`,
		`kind: \$kind, amount: \$number\?`)
}

func TestOnlyTheHarmfulRequestIsBlamed(t *testing.T) {
	exit := func(code int, after time.Duration) func(*shop) {
		return func(s *shop) { time.AfterFunc(after, func() { s.exits <- cluster.Exit{Code: code} }) }
	}
	type harm struct {
		do        func(*shop)
		what      string
		isFailure bool
	}
	harms := []harm{
		{exit(2, 0), "a node crashes", true},
		{func(s *shop) { s.term++ }, "the leader changes", false},
		{func(s *shop) { s.isLocked = true }, "the store no longer serves", false},
		{func(s *shop) { s.isStuck = true }, "the store no longer serves", true},
	}
	for after := time.Duration(0); after < delay; after = 3*after + time.Millisecond {
		harms = append(harms, harm{exit(0, after), "a node exits", false})
	}
	for i, h := range harms {
		for _, level := range []string{"", "5"} { // the plain request, or only one of its variations
			t.Run(fmt.Sprint(i, h.what, level), func(t *testing.T) {
				got := tryShop(t, noEdit, func(s *shop, l string) {
					if l == level {
						h.do(s)
					}
				})
				if len(got.Harms) != 1 {
					t.Fatalf("got the harms %v", got.Harms)
				}
				found := got.Harms[0]
				if found.Cause == nil || found.Cause.Name != "tidy" || found.IsFailure != h.isFailure ||
					!strings.HasPrefix(found.What, h.what) {
					t.Fatalf("got %+v", found)
				}
				wantMatches(t, got.text, `\n    stock: .*kind: \$kind`,
					map[bool]string{true: `\n    tidy: .*level: \$`,
						false: `# tidy: .* # after it, `}[h.isFailure])
				story := got.Story(found)
				last := story[len(story)-1]
				arg := string(last.With["number"]) + string(last.With["level"])
				if h.isFailure && (last.Send != "tidy" || arg != level) {
					t.Errorf("the story does not end with the cause: %v", story)
				}
			})
		}
	}
}

func TestAResponseThatDoesNotEndNeedsNoNewCluster(t *testing.T) {
	got := tryShop(t, noEdit, func(s *shop, _ string) { s.hangs = true })
	wantMatches(t, got.text, `# tidy: .* # after it, the response does not end`)
	if got.clusters != 1 {
		t.Errorf("got %d clusters", got.clusters)
	}
}

func TestAnElectionThatDoesNotRecurBlamesNoRequest(t *testing.T) {
	hasElected := false
	got := tryShop(t, noEdit, func(s *shop, _ string) {
		if !hasElected {
			s.term, hasElected = s.term+1, true
		}
	})
	wantMatches(t, got.text, `\n    tidy: `)
	if len(got.Harms) != 1 || got.Harms[0].Cause != nil {
		t.Errorf("got %v", got.Harms)
	}
}

func TestAHarmThatFollowsARequestTwiceIsBlamedOnIt(t *testing.T) {
	counts := map[*shop]int{}
	got := tryShop(t, noEdit, func(s *shop, _ string) {
		// Each cluster takes the request once more than the one before, so no harm recurs.
		if counts[s]++; counts[s] == len(counts) {
			s.term++
		}
	})
	wantMatches(t, got.text, `# tidy: .* # after it, the leader changes`)
}
