package findingtest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryClassHasAnExample(t *testing.T) {
	current, _, _ := strings.Cut(read(t, "../class/builtin.go"),
		"// Names that earlier releases")
	classes := regexp.MustCompile(`Class = "(.+)"`).FindAllStringSubmatch(current, -1)
	if len(classes) == 0 {
		t.Fatal("found no classes")
	}
	golden := read(t, goldenPath(t))
	for _, m := range classes {
		if !strings.Contains(golden, "<!-- "+m[1]+" -->") {
			t.Errorf("findings.md has no example of %q", m[1])
		}
	}
}

func TestHeadlinesLeaveDetailsToTheEvidence(t *testing.T) {
	const longest = 260
	detail := regexp.MustCompile(`\d\.\d{3,} s\b|[Pp]rocess \d|%!| # `)
	for line := range strings.Lines(read(t, goldenPath(t))) {
		if strings.HasPrefix(line, "- **") && (detail.MatchString(line) || len(line) > longest) {
			t.Errorf("this headline is too long, or has an exact time, a process or a pattern:\n%s", line)
		}
	}
}
