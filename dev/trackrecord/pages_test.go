package trackrecord

import (
	"flag"
	"fmt"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

var update = flag.Bool("update", false, "rewrite the generated blocks of the pages")

// blockPattern matches a generated block of a page, with its name.
var blockPattern = regexp.MustCompile(`(?s)<!-- make results: (\S+) -->\n.*?<!-- end -->`)

// TestPagesHaveTheData fails unless each block appears exactly once in the pages, as the data files
// give it.
func TestPagesHaveTheData(t *testing.T) {
	left := blocks(t)
	for _, page := range []string{"README.md", "docs/RESULTS.md", "dev/mutants/HUNT.md"} {
		text, err := os.ReadFile(filepath.Join(root, page))
		if err != nil {
			t.Fatal(err)
		}
		want := blockPattern.ReplaceAllStringFunc(string(text), func(old string) string {
			name := blockPattern.FindStringSubmatch(old)[1]
			block, ok := left[name]
			if !ok {
				t.Fatalf("%s: the block %s has no data, or appears twice", page, name)
			}
			delete(left, name)
			return fmt.Sprintf("<!-- make results: %s -->\n\n%s\n<!-- end -->", name, block)
		})
		if *update {
			if err := os.WriteFile(filepath.Join(root, page), []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		} else if diff := cmp.Diff(string(text), want); diff != "" {
			t.Errorf("%s is out of date; run make results (-got +want):\n%s", page, diff)
		}
	}
	for name := range left {
		t.Errorf("no page has the block %s", name)
	}
}

// record is an entry of docs/results/records.yaml, which explains the fields.
type record struct {
	What   string `json:"what"`
	Commit string `json:"commit"`
	Count  int    `json:"count"`
	Of     int    `json:"of"`
	Note   string `json:"note"`
}

// table is a table of docs/results/records.yaml.
type table struct {
	Block   string   `json:"block"`
	Head    []string `json:"head"`
	Records []record `json:"records"`
}

// blocks returns the text of each generated block, by its name.
func blocks(t *testing.T) map[string]string {
	t.Helper()
	var tables []table
	file, err := yamldoc.Read(filepath.Join(root, "docs/results/records.yaml"))
	if err == nil {
		err = file.Decode(&tables)
	}
	if err != nil {
		t.Fatal(err)
	}
	bugs := readList(t)
	all := map[string]string{"bugs": bugTable(bugs)}
	records := map[string][]record{}
	for _, tab := range tables {
		all[tab.Block], records[tab.Block] = tab.markdown(t), tab.Records
	}
	var s sample
	if err := readJSON(sampleFile, &s); err != nil {
		t.Fatal(err)
	}
	all["sample"] = s.markdown()
	all["headline"] = headline(bugs, records["night"][0], records["false-alarms"][0])
	return all
}

func (tab table) markdown(t *testing.T) string {
	t.Helper()
	if len(tab.Head) != 2 {
		t.Fatalf("%s: head is %q, want two columns", tab.Block, tab.Head)
	}
	text := fmt.Sprintf("| %s | notes |\n|---|--:|---|\n", strings.Join(tab.Head, " | "))
	for _, r := range tab.Records {
		if r.Commit == "" || r.Of < max(r.Count, 1) {
			t.Fatalf("%s: %+v has no commit, or an impossible count", tab.Block, r)
		}
		text += fmt.Sprintf("| %s | %s | %s |\n", r.What, share(r.Count, r.Of), r.Note)
	}
	return text
}

func (s sample) markdown() string {
	return fmt.Sprintf("    %s\n\nOn %s, the search found **%s**, chosen at random from %d.\n\n",
		s.Command, s.Machine, share(s.Count, s.Of), s.Pool) +
		(&render.Table{Head: s.Head, Rows: s.Rows}).Markdown()
}

// share formats a count with its 95 % interval, which it rounds outwards.
func share(count, of int) string {
	low, high := confidence.Rate{Failed: count, Runs: of}.Interval()
	return fmt.Sprintf("%d of %d (%.0f–%.0f %%)", count, of,
		math.Floor(100*low), math.Ceil(100*high))
}

// headline returns the metrics of the README.
func headline(bugs []bug, mutants, falseAlarms record) string {
	return fmt.Sprintf(`- **%d real bugs** in unmodified stores, each with a command that has shown it.
- **%d of %d deliberate bugs** in our own Raft store were found in one hour on Docker, the length
  of a default night. raftcheck was tuned on these bugs, so expect less.
- **%d false alarms in %d runs** of that store without a bug. Other runs have raised false
  alarms, so check the evidence of each finding.
`, len(bugs), mutants.Count, mutants.Of, falseAlarms.Count, falseAlarms.Of)
}

func bugTable(bugs []bug) string {
	text := "| bug | affected | not affected | found by a search |\n|---|---|---|---|\n"
	for _, b := range bugs {
		name := b.Bug
		if repository, number, ok := strings.Cut(name, "#"); ok {
			name = fmt.Sprintf("[%s #%s](https://github.com/%s/issues/%s)", path.Base(repository), number,
				repository, number)
		}
		if b.Bring {
			b.About += "; bring your own binary"
		}
		affected := b.Affected.names()
		// A baseline may also be an affected version with other settings or faults.
		fixed := slices.DeleteFunc(b.Control.names(), func(version string) bool {
			return slices.Contains(affected, version)
		})
		text += fmt.Sprintf("| %s: %s | %s | %s | %s |\n", name, b.About, strings.Join(affected, ", "),
			strings.Join(fixed, ", "), b.searchResult())
	}
	return text
}

// searchResult says in a word whether a search found the bug. It is empty if there was no search.
func (b bug) searchResult() string {
	switch {
	case strings.HasPrefix(b.Search, "found"):
		return "yes"
	case b.Searcher != "":
		return "no"
	}
	return ""
}

func (all versions) names() (names []string) {
	for _, v := range all {
		names = append(names, v.version)
	}
	return names
}
