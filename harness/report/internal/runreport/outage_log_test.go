package runreport

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestAnOutageShowsWhatWasLoggedOnlyThen(t *testing.T) {
	parts := []string{
		"12:00:01 tick 1\n",
		"12:00:02 tick 2\nrare\n" + strings.Repeat("\x1b[31mdial n2: missing port\x1b[0m\n", 2) +
			"dial n3: missing port\n",
		"after the outage\n",
	}
	var samples, log string
	for i, part := range parts {
		log += part
		samples += fmt.Sprintf(`{"time_ns":%d,"node":"n1","memory_bytes":1,"log_bytes":%d}`+"\n",
			time.Duration(i+1)*time.Second, len(log))
	}
	r := Build(Input{
		Verdict: check.Invalid,
		Results: []check.Result{{Checker: "availability", Validity: check.Invalid,
			Findings: []check.Finding{{Class: "unavailable", Time: time.Second, Until: 2 * time.Second}}}},
		Dir: fstest.MapFS{"nodes/n1.log": {Data: []byte(log)}, "usage.jsonl": {Data: []byte(samples)}},
	})
	var text, page strings.Builder
	if err := r.WriteText(&text, Options{Brief: true}); err != nil {
		t.Fatal(err)
	}
	want := "and not before:\n        3 x on n1: dial n2: missing port\n        1 x on n1: rare\n\n"
	if !strings.Contains(text.String(), want) {
		t.Errorf("got\n%s\nwant it to contain\n%s", &text, want)
	}
	if err := r.WriteHTML(&page); err != nil || !strings.Contains(page.String(), "3 × on n1") {
		t.Errorf("the page lacks the lines: %v", err)
	}
}
