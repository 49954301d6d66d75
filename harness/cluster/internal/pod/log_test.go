package pod

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// TestLogKeepsBeginningAndEnd writes ten times the limit of a log. The log must contain complete
// lines from the beginning and the end, and the number of bytes that were cut between them.
func TestLogKeepsBeginningAndEnd(t *testing.T) {
	const limit, lines = 4096, 2000
	dir := t.TempDir()
	told := 0
	l, err := OpenLog(cluster.Spec{LogDir: dir, LogLimit: limit,
		Lines: func(sut.NodeID, []byte) { told++ }}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	var all bytes.Buffer
	for i := range lines {
		line := fmt.Appendf(nil, "line %d of the node\n", i)
		all.Write(line)
		if _, err := l.Write(line); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(filepath.Join(dir, "n1.log"))
		if err != nil || info.Size() > limit {
			t.Fatalf("after line %d the log has %d bytes, %v; want at most %d", i, info.Size(), err, limit)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "n1.log"))
	if err != nil {
		t.Fatal(err)
	}
	begin, rest, _ := strings.Cut(string(text), `{"seq":1,"node":"n1","ev":"cut",`)
	var cut int
	_, err = fmt.Sscanf(rest, `"detail":"raftcheck cut %d bytes`, &cut)
	_, end, found := strings.Cut(rest, "}\n")
	if err != nil || !found {
		t.Fatalf("the log does not say what was cut: %v\n%s", err, text)
	}
	if want := all.String(); !strings.HasPrefix(want, begin) || !strings.HasSuffix(want, end) ||
		len(begin)+cut+len(end) != len(want) {
		t.Errorf("%d bytes, %d that were cut, and %d are not the %d that were written", len(begin), cut,
			len(end), len(want))
	}
	for what, part := range map[string]string{"beginning": begin, "end": end} {
		if len(part) < limit/5 || !strings.HasPrefix(part, "line ") || !strings.HasSuffix(part, "\n") {
			t.Errorf("%d bytes of the %s were kept:\n%s", len(part), what, part)
		}
	}
	if told != lines {
		t.Errorf("%d lines were passed on, want %d", told, lines)
	}
}

func TestCutLogKeepsItsAlarms(t *testing.T) {
	for races, whole := range map[int]bool{3: true, 300: false} {
		dir := t.TempDir()
		l, err := OpenLog(cluster.Spec{LogDir: dir, LogLimit: 4096}, "n1")
		if err != nil {
			t.Fatal(err)
		}
		noise := strings.Repeat("all is well\n", 1000)
		for line := range strings.Lines(noise + strings.Repeat("WARNING: DATA RACE\n", races) + noise) {
			if _, err := l.Write([]byte(line)); err != nil {
				t.Fatal(err)
			}
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(dir, "n1.log"))
		if err != nil {
			t.Fatal(err)
		}
		kept, says := bytes.Count(text, []byte("DATA RACE")), bytes.Contains(text, []byte(logalarm.Kept))
		if kept == 0 || (kept == races) != whole || says != whole || len(text) > 4096 {
			t.Errorf("%d of %d alarms are in %d bytes; the log says that it has all: %t, want %t", kept,
				races, len(text), says, whole)
		}
	}
}

// alarming is a system with a pattern of its own.
type alarming struct{ sut.System }

func (alarming) Alarms() sut.Alarms {
	return sut.Alarms{Patterns: []sut.AlarmPattern{{Name: "sum", Match: "bad sum"}}}
}

func TestLogKeepsTheAlarmsOfItsSystem(t *testing.T) {
	const alarms = "bad sum 7\nWARNING: ThreadSanitizer: data race (pid=1)\n"
	dir := t.TempDir()
	l, err := OpenLog(cluster.Spec{System: alarming{}, LogDir: dir, LogLimit: 4096}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	// The history has the exceptions, so they must not take the space of other alarms.
	noise := strings.Repeat("Exception in thread \"a\" b.C\n", 200)
	if _, err := l.Write([]byte(noise + alarms + noise)); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "n1.log"))
	if err != nil || !bytes.Contains(text, []byte(alarms+`{"seq"`)) ||
		!bytes.Contains(text, []byte(logalarm.Kept)) {
		t.Errorf("got %v, want the alarms before the notice in\n%s", err, text)
	}
}
