package savedruns

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
)

// transcript writes a verdict.json as text in which each fact has a line of its own. A line that is
// not indented begins what one checker says.
func transcript(doc []byte) (string, error) {
	var v check.Verdict
	if err := json.Unmarshal(doc, &v); err != nil {
		return "", fmt.Errorf("read the verdict: %w", err)
	}
	var b strings.Builder
	whole := check.Result{Checker: "all checkers", Validity: v.Validity, Reason: v.Reason}
	for _, r := range append([]check.Result{whole}, v.Results...) {
		fmt.Fprintf(&b, "%s\n  %s\n", r.Checker, r.Validity)
		if r.Summary != "" {
			fmt.Fprintf(&b, "  summary: %s\n", r.Summary)
		}
		if r.Reason != "" {
			fmt.Fprintf(&b, "  reason: %s\n", strings.ReplaceAll(r.Reason, "\n", "\n    "))
		}
		var details map[string]json.RawMessage
		if len(r.Details) > 0 {
			if err := json.Unmarshal(r.Details, &details); err != nil {
				return "", fmt.Errorf("read the details of %s: %w", r.Checker, err)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(details)) {
			fmt.Fprintf(&b, "  %s: %s\n", name, compact(details[name]))
		}
		for _, f := range r.Findings {
			fmt.Fprintf(&b, "  finding: %s\n", compact(f))
		}
	}
	for _, m := range v.Measurements {
		fmt.Fprintf(&b, "%s\n  measured: %s\n  details: %s\n", m.Name, m.Summary, compact(m.Details))
	}
	return b.String(), nil
}

// compact writes a value, which came out of a JSON document, as JSON on one line.
func compact(v any) string {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return err.Error()
	}
	return strings.TrimSpace(b.String())
}

// A difference is a change in what one checker says of some runs. Runs share a difference if it is
// the same but for numbers.
type difference struct {
	checker string
	lines   []string // of the first run, with - or + before each
	runs    []string
}

var number = regexp.MustCompile(`[0-9][0-9.,]*`)

// compare lists how the transcripts of runs differ, by the names of the runs; what differs in the
// most runs comes first.
func compare(want, got map[string]string) []*difference {
	all := map[string]*difference{}
	for _, run := range slices.Sorted(maps.Keys(got)) {
		before, after := sections(want[run]), sections(got[run])
		checkers := maps.Clone(before)
		maps.Copy(checkers, after)
		for checker := range checkers {
			lines := diff(before[checker], after[checker])
			if len(lines) == 0 {
				continue
			}
			key := checker + number.ReplaceAllString(strings.Join(lines, "\n"), "0")
			if all[key] == nil {
				all[key] = &difference{checker: checker, lines: lines}
			}
			all[key].runs = append(all[key].runs, run)
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *difference) int {
		return cmp.Or(len(b.runs)-len(a.runs), strings.Compare(a.checker, b.checker),
			strings.Compare(a.runs[0], b.runs[0]))
	})
}

// String names the checker and the runs, and shows the lines.
func (d *difference) String() string {
	const shown = 5
	runs := strings.Join(d.runs[:min(shown, len(d.runs))], ", ")
	if more := len(d.runs) - shown; more > 0 {
		runs += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("%s, in %s\n%s\n", d.checker, runs, strings.Join(d.lines, "\n"))
}

// sections splits a transcript by checker.
func sections(text string) map[string][]string {
	all, checker := map[string][]string{}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if !strings.HasPrefix(line, " ") {
			checker = line
			continue
		}
		all[checker] = append(all[checker], line)
	}
	return all
}

// diff lists the lines that only one side has: those of before with -, those of after with +.
func diff(before, after []string) (lines []string) {
	after = slices.Clone(after)
	for _, line := range before {
		if i := slices.Index(after, line); i >= 0 {
			after = slices.Delete(after, i, i+1)
		} else {
			lines = append(lines, "-"+line)
		}
	}
	for _, line := range after {
		lines = append(lines, "+"+line)
	}
	return lines
}

func TestRunsThatDifferAlikeAreListedOnce(t *testing.T) {
	doc := func(verdict, finding string) string {
		text, err := transcript([]byte(`{"verdict":"valid","results":[{"checker":"node-health",
			"verdict":"` + verdict + `","details":{"exits":3},"findings":[` + finding + `]}]}`))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	healthy := doc("valid", "")
	want := map[string]string{"a": healthy, "b": healthy, "c": healthy}
	got := map[string]string{"a": healthy,
		"b": doc("invalid", `{"class":"node died","text":"n1 ended.","ops":[7]}`),
		"c": doc("invalid", `{"class":"node died","text":"n2 ended.","ops":[12]}`)}
	all := compare(want, got)
	if len(all) != 1 {
		t.Fatalf("got %d differences, want one: %v", len(all), all)
	}
	if d := gocmp.Diff(`node-health, in b, c
-  valid
+  invalid
+  finding: {"class":"node died","text":"n1 ended.","ops":[7]}
`, all[0].String()); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}
