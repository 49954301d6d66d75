package trackrecord

import (
	"flag"
	"fmt"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/document"
	"github.com/raftcheck/raftcheck/internal/failure"
)

var update = flag.Bool("update", false, "rewrite the generated blocks of the pages")

// blockPattern matches a generated block of a page, with its name.
var blockPattern = regexp.MustCompile(`(?s)<!-- make results: (\S+) -->\n.*?<!-- end -->`)

// TestPagesHaveTheData fails unless each block stands exactly once in the pages, as the data files
// give it.
func TestPagesHaveTheData(t *testing.T) {
	left := blocks(t)
	for _, page := range []string{"README.md", "docs/RESULTS.md", "node/mutants/HUNT.md"} {
		text, err := os.ReadFile(filepath.Join(root, page))
		if err != nil {
			t.Fatal(err)
		}
		want := blockPattern.ReplaceAllStringFunc(string(text), func(old string) string {
			name := blockPattern.FindStringSubmatch(old)[1]
			block, ok := left[name]
			if !ok {
				t.Fatalf("%s: the block %s has no data, or stands twice", page, name)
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
	file, err := document.Read(filepath.Join(root, "docs/results/records.yaml"))
	if err == nil {
		err = file.Decode(&tables)
	}
	if err != nil {
		t.Fatal(err)
	}
	bugs := readList(t)
	all := map[string]string{"bugs": bugTable(bugs)}
	records, samples := map[string][]record{}, map[string]sample{}
	for _, tab := range tables {
		all[tab.Block], records[tab.Block] = tab.markdown(t), tab.Records
	}
	for part, counted := range map[string]string{"planted": "Bugs found",
		"real": "Bugs that one run showed", "clean": "INVALID runs"} {
		var s sample
		if err := output.ReadState(sampleFile(part), &s); err != nil {
			t.Fatal(err)
		}
		all[part], samples[part] = s.markdown(part, counted), s
	}
	all["headline"] = headline(bugs, records, samples)
	return all
}

func (tab table) markdown(t *testing.T) string {
	t.Helper()
	if len(tab.Head) != 2 {
		t.Fatalf("%s: head is %q, want two columns", tab.Block, tab.Head)
	}
	text := fmt.Sprintf("| %s | raftcheck | notes |\n|---|--:|---|---|\n",
		strings.Join(tab.Head, " | "))
	for _, r := range tab.Records {
		if r.Commit == "" || r.Of < max(r.Count, 1) {
			t.Fatalf("%s: %+v has no commit, or an impossible count", tab.Block, r)
		}
		text += fmt.Sprintf("| %s | %s | %s | %s |\n", r.What, share(r.Count, r.Of), r.Commit, r.Note)
	}
	return text
}

func (s sample) markdown(part, counted string) string {
	if s.Of == 0 {
		return fmt.Sprintf("No sample is recorded. `make sample PART=%s` measures it.\n", part)
	}
	text := fmt.Sprintf("    %s\n\n%s: **%s**, at commit %s on %s.\n", s.Command, counted,
		share(s.Count, s.Of), s.Commit, s.Machine)
	if s.Of < s.Pool {
		text += fmt.Sprintf("The bugs were drawn by lot from %d.\n", s.Pool)
	}
	return text + "\n" + (&report.Table{Head: s.Head, Rows: s.Rows}).Markdown()
}

// share formats a count with its 95 % interval, which it rounds outwards.
func share(count, of int) string {
	low, high := failure.Rate{Failed: count, Runs: of}.Interval()
	return fmt.Sprintf("%d of %d (%.0f–%.0f %%)", count, of,
		math.Floor(100*low), math.Ceil(100*high))
}

// headline returns the figures of the README.
func headline(bugs []bug, records map[string][]record, samples map[string]sample) string {
	found, searched := 0, 0
	for _, b := range bugs {
		if b.Searcher != "" {
			searched++
		}
		if strings.HasPrefix(b.Search, "found") {
			found++
		}
	}
	text := fmt.Sprintf("- **Real bugs:** %d, each with a command that has shown it. Searches "+
		"without a hint found %d of %d, over several\n  versions of raftcheck that were improved "+
		"with these bugs at hand.\n", len(bugs), found, searched)
	if s := samples["real"]; s.Of > 0 {
		text += fmt.Sprintf("  At %s, one run of the command showed %s bugs drawn by lot.\n",
			s.Commit, share(s.Count, s.Of))
	}
	text += "- **Planted bugs:** of bugs that it had never seen, a search of 3 min on Docker found\n  "
	var tries []string
	for _, r := range records["first-docker"] {
		tries = append(tries, share(r.Count, r.Of)+" at "+r.Commit)
	}
	text += strings.Join(tries, ", and later ") + ".\n"
	if s := samples["planted"]; s.Of > 0 {
		text += fmt.Sprintf("  At %s, a search of %s found %s known bugs, drawn by lot from %d.\n",
			s.Commit, s.Budget, share(s.Count, s.Of), s.Pool)
	}
	text += "- **False alarms** have occurred, so read the evidence of a finding.\n"
	if s := samples["clean"]; s.Of > 0 {
		text += fmt.Sprintf("  At %s, %s runs of our store without a planted bug were INVALID.\n",
			s.Commit, share(s.Count, s.Of))
	}
	return text
}

func bugTable(bugs []bug) string {
	text := "| bug | found in | control | by the search |\n|---|---|---|---|\n"
	for _, b := range bugs {
		name := b.Bug
		if repository, number, ok := strings.Cut(name, "#"); ok {
			name = fmt.Sprintf("[%s #%s](https://github.com/%s/issues/%s)", path.Base(repository), number,
				repository, number)
		}
		if b.Bring {
			b.About += "; bring your own binary"
		}
		if b.Searcher != "" {
			b.Search += " (" + b.Searcher + ")"
		}
		text += fmt.Sprintf("| %s: %s | %s | %s | %s |\n", name, b.About, rates(b.Affected),
			rates(b.Control), b.Search)
	}
	return text
}

// rates writes versions with their rates.
func rates(all versions) string {
	var texts []string
	for _, v := range all {
		texts = append(texts, v.version+": "+v.rate)
	}
	return strings.Join(texts, ", ")
}
