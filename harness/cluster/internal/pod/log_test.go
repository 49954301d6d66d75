package pod

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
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
