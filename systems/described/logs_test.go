package described

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAlarmsOfAFile(t *testing.T) {
	if got := open(t, file, nil).Alarms(); !got.IsZero() {
		t.Errorf("a file without alarms has %+v", got)
	}
	got := open(t, file+`alarms:
  patterns: [{name: sum, match: 'bad sum \d+', excusable: true}]
  off: [ubsan]
  ignore: [metrics]
`, nil).Alarms()
	want := sut.Alarms{Off: []string{"ubsan"}, Ignore: []string{"metrics"},
		Patterns: []sut.AlarmPattern{{Name: "sum", Match: `bad sum \d+`, Excusable: true}}}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Error(diff)
	}
}

func TestLogEventsOfAFile(t *testing.T) {
	if got := open(t, file, nil).LogEvents(); !got.IsZero() {
		t.Errorf("a file without events has %+v", got)
	}
	got := open(t, file+"events: {library: hashicorp/raft, patterns: {commit: done}}", nil).LogEvents()
	want := sut.LogEvents{Library: "hashicorp/raft", Patterns: map[string]string{"commit": "done"}}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Error(diff)
	}
}

// TestWrongLogPatterns expects each error in the last line of the file.
func TestWrongLogPatterns(t *testing.T) {
	for text, want := range map[string]string{
		"alarms:\n  off:\n  - asan\n  - java":                            "not a built-in pattern",
		"events:\n  library: raft":                                       "or hashicorp/raft",
		"events:\n  patterns:\n    leader: x":                            "want one of become_leader",
		"events:\n  patterns:\n    truncate: '['":                        "missing closing ]",
		"events:\n  patterns:\n    truncate:":                            "an empty line",
		"alarms:\n  ignore:\n  - '('":                                    "missing closing )",
		"alarms:\n  patterns:\n  - {name: a}":                            "an empty line",
		"alarms: {patterns: [{name: a, match: b}, {name: a, match: c}]}": "needs a name",
	} {
		_, err := New(sut.Ref{Name: "store.yaml", Spec: file + text})
		line := fmt.Sprintf("store.yaml:%d", strings.Count(file+text, "\n")+1)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), line) {
			t.Errorf("%q: got %v, want %q at %s", text, err, want, line)
		}
	}
}
