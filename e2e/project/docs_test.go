package project_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

var (
	codeBlock   = regexp.MustCompile("(?ms)^```.*?^```|^\n(    [^\n]*\n)+")
	codeSpan    = regexp.MustCompile("`[^`]*`")
	localLink   = regexp.MustCompile(`\]\(([^\s:)]+)\)`)
	pageHeading = regexp.MustCompile(`(?m)^#+ (.+)`)
	notInAnchor = regexp.MustCompile(`[^\pL\pN_ -]`)
	pageName    = regexp.MustCompile(`\bdocs/(reference/)?[A-Z_]+\.md(#[\w-]+)?`)
)

func TestLinksToPagesResolve(t *testing.T) {
	for _, link := range brokenLinks(t, os.DirFS(root(t))) {
		t.Errorf("%s: no such file or heading, or only a pointer page", link)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	tree := fstest.MapFS{
		"README.md": {Data: []byte("# Top\n[a](docs/A.md#a-nodes-log-1) [b](#top) [c](docs/B.md)\n" +
			"[d](docs/A.md#comment) [e](https://example.com) `f[T](x)`\n\n    g[T](x)\n")},
		"docs/A.md": {Data: []byte("# A node's `log`\n## A node's log\n```\n# comment\n```\n" +
			"[a](../main.go) [b](#top)\n")},
		"main.go": {Data: []byte("// See docs/A.md, docs/C.md and docs/reference/A.md.\n")},
	}
	want := []string{
		"README.md: docs/B.md", "README.md: docs/A.md#comment",
		"docs/A.md: docs/A.md#top", "main.go: docs/C.md", "main.go: docs/reference/A.md",
	}
	if d := cmp.Diff(brokenLinks(t, tree), want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	const index = "docs/README.md"
	tree := os.DirFS(root(t))
	listed := linksOf(index, readText(t, tree, index))
	for _, pattern := range []string{"docs/*.md", "docs/reference/*.md"} {
		pages, err := fs.Glob(tree, pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, page := range pages {
			if page != index && !slices.Contains(listed, page) {
				t.Errorf("%s has no link to %s", index, page)
			}
		}
	}
}

// brokenLinks returns "FILE: TARGET" for each link to a file or a heading that does not exist, and
// for each link to a pointer page.
func brokenLinks(t *testing.T, tree fs.FS) []string {
	t.Helper()
	extensions := []string{".md", ".go", ".py", ".tmpl", ".yaml", ".yml"}
	var broken []string
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "testdata" ||
			slices.Contains([]string{".git", "bin", "dist", "store"}, name)):
			return fs.SkipDir
		case !slices.Contains(extensions, path.Ext(name)) || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		for _, link := range linksOf(name, readText(t, tree, name)) {
			file, anchor, hasAnchor := strings.Cut(link, "#")
			_, err := fs.Stat(tree, file)
			if err != nil || hasAnchor && !anchorsOf(readText(t, tree, file))[anchor] {
				broken = append(broken, name+": "+link)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return broken
}

// linksOf returns the targets of a page's links, relative to the root. For any other file, it
// returns the pages of the manual that its messages and comments name.
func linksOf(name, text string) []string {
	if path.Ext(name) != ".md" {
		if !strings.Contains(text, "docs/") { // much faster than the pattern
			return nil
		}
		return pageName.FindAllString(text, -1)
	}
	prose := codeSpan.ReplaceAllString(codeBlock.ReplaceAllString(text, ""), "")
	var links []string
	for _, match := range localLink.FindAllStringSubmatch(prose, -1) {
		if target := match[1]; strings.HasPrefix(target, "#") {
			links = append(links, name+target)
		} else {
			links = append(links, path.Join(path.Dir(name), target))
		}
	}
	return links
}

// anchorsOf returns the anchors that GitHub gives to the headings of a page.
func anchorsOf(page string) map[string]bool {
	anchors := map[string]bool{}
	prose := codeBlock.ReplaceAllString(page, "")
	for _, match := range pageHeading.FindAllStringSubmatch(prose, -1) {
		base := anchorOf(match[1])
		anchor := base
		for n := 1; anchors[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", base, n)
		}
		anchors[anchor] = true
	}
	return anchors
}

func anchorOf(heading string) string {
	return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

func readText(t *testing.T, tree fs.FS, name string) string {
	t.Helper()
	text, err := fs.ReadFile(tree, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
