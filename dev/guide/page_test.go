//go:build unix

package guide

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../.."

var pages = []string{"SYSTEM_FILES", "OWN_REQUESTS", "CI", "REGRESSIONS", "RELEASE_GATE"}

// stepPattern matches a comment of the guide, and the code block that follows it, if any.
var stepPattern = regexp.MustCompile(
	"(?m)^(<!-- guide: (\\w+) (\\S+) ?(.*) -->\n)(?:```\\w+\n((?s:.*?))^```\n)?")

// step is a comment of the form "guide: VERB OBJECT OPTIONS", with the content of its code block.
type step struct{ comment, verb, object, options, block string }

func parseStep(text string) step {
	m := stepPattern.FindStringSubmatch(text)
	return step{comment: m[1], verb: m[2], object: m[3], options: m[4], block: m[5]}
}

// commands returns the leading lines of the block that have a prompt.
func (s step) commands() string {
	return regexp.MustCompile(`^(\$ .*\n)*`).FindString(s.block)
}

// withBlock returns the text of the step with another code block.
func (s step) withBlock(language, content string) string {
	return s.comment + "```" + language + "\n" + content + "```\n"
}

// quote returns the selected lines of the step's file.
func (s step) quote(t *testing.T) string {
	t.Helper()
	content, err := excerpt(readFile(t, filepath.Join(root, s.object)), s.options)
	must(t, err)
	return strings.ReplaceAll(content, "...\n", "")
}

// excerpt returns the lines of output that the ranges select, with "..." for each gap.
func excerpt(output, ranges string) (string, error) {
	if ranges == "" {
		return output, nil
	}
	var kept []string
	rest := strings.Split(strings.TrimRight(output, "\n"), "\n")
	for r := range strings.SplitSeq(ranges, " ; ") {
		first, last, _ := strings.Cut(r, " .. ")
		start := slices.IndexFunc(rest, regexp.MustCompile(first).MatchString)
		if start < 0 {
			return "", fmt.Errorf("no line matches %q in:\n%s", first, output)
		}
		if start > 0 {
			kept = append(kept, "...")
		}
		rest = rest[start:]
		end := slices.IndexFunc(rest, regexp.MustCompile(last).MatchString) + 1
		if end == 0 {
			end = len(rest)
		}
		kept, rest = append(kept, rest[:end]...), rest[end:]
	}
	if len(rest) > 0 {
		kept = append(kept, "...")
	}
	return strings.Join(kept, "\n") + "\n", nil
}

func TestExcerpt(t *testing.T) {
	t.Parallel()
	for ranges, want := range map[string]string{
		"":           "a\nb\nc\nd\n",
		"b":          "...\nb\n...\n",
		"a .. b ; d": "a\nb\n...\nd\n",
		"c .. END":   "...\nc\nd\n",
		"c ; a":      "",
	} {
		if got, err := excerpt("a\nb\nc\nd\n", ranges); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v, want %q", ranges, got, err, want)
		}
	}
}

func TestPagesHaveNoPathsOfAMachine(t *testing.T) {
	t.Parallel()
	private := regexp.MustCompile(`/(home|root|tmp)/\S+`)
	for _, page := range pages {
		if path := private.FindString(readFile(t, pagePath(page))); path != "" {
			t.Errorf("%s has the path %s; leave its line out of the excerpt", page, path)
		}
	}
}

func TestQuotesAreCurrent(t *testing.T) {
	t.Parallel()
	for _, page := range pages {
		for _, text := range stepPattern.FindAllString(readFile(t, pagePath(page)), -1) {
			if s := parseStep(text); s.verb == "quote" && s.block != s.quote(t) {
				t.Errorf("%s should quote %s as:\n%s", page, s.object, s.quote(t))
			}
		}
	}
}

func pagePath(page string) string { return filepath.Join(root, "docs", page+".md") }

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(content), 0o644))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
