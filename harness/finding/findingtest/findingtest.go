// Package findingtest maintains testdata/findings.md, which shows a real finding of every class in
// the wording of reports.
//
// The tests of each package with checkers produce a section of the file. After a change of wording,
// run "make findings" and read the diff.
package findingtest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gofrs/flock"
	gocmp "github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// Example has fields of a finding that a checker returned. A reason or an error has only a Text.
type Example struct{ Class, Node, Text, Expected string }

// String returns the example as an entry of the file.
func (e Example) String() string {
	var b strings.Builder
	summary, evidence, _ := strings.Cut(e.Text, "\n")
	if e.Class == "" {
		fmt.Fprintf(&b, "- %s\n", summary)
	} else {
		fmt.Fprintf(&b, "<!-- %s -->\n- **%s.** %s\n", e.Class,
			cause.Title(e.Class, e.Node, summary), summary)
	}
	if e.Expected != "" {
		fmt.Fprintf(&b, "  - expected: %s\n", e.Expected)
	}
	for line := range strings.Lines(evidence) {
		fmt.Fprintf(&b, "  - %s\n", strings.TrimSpace(line))
	}
	return b.String()
}

// Check compares the examples with the section of the file that has this heading. If
// RAFTCHECK_UPDATE_FINDINGS is set, it rewrites the section.
func Check(t testing.TB, heading string, examples []Example) {
	t.Helper()
	var got strings.Builder
	for _, e := range examples {
		fmt.Fprintf(&got, "\n%s", e)
	}
	path, update := goldenPath(t), os.Getenv("RAFTCHECK_UPDATE_FINDINGS") != ""
	if update { // the tests of several packages run at once
		lock := flock.New(path)
		if err := lock.Lock(); err != nil {
			t.Fatal(err)
		}
		defer lock.Close()
	}
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const end = "\n---\n"
	start := "\n## " + heading + "\n"
	before, rest, _ := strings.Cut(string(file), start)
	want, after, ok := strings.Cut(rest, end)
	switch diff := gocmp.Diff(got.String(), want); {
	case !ok:
		t.Fatalf("%s has no section %q", path, heading)
	case update:
		if err := os.WriteFile(path, []byte(before+start+got.String()+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case diff != "":
		t.Errorf("%q differs from %s; run make findings (-got +want):\n%s", heading, path, diff)
	}
}

// goldenPath looks for the file from the directory of the calling test upwards.
func goldenPath(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "harness", "finding", "findingtest", "testdata", "findings.md")
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	t.Fatalf("find findings.md: %v", cmp.Or(err, os.ErrNotExist))
	return ""
}
