//go:build unix

package report_test

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/go-rod/rod"
	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/report/webserver"
)

// markup would run a script and load an image if a page did not escape it.
const markup = `</td></script><img src=x onerror=alert(1)>`

// firstScreen checks what is visible without scrolling, also after the link from a night's page.
func (b *browser) firstScreen() {
	for wide, anchor := range map[int]string{1280: "#linearizability-stale-read", 400: ""} {
		b.Open(page(b.T, "stale")+anchor, wide, false)
		for selector, want := range map[string]string{
			".why strong": "Stale read on n1.", ".copyable button": "Copy",
			".active":        "Active faults: partition-leader on n1.",
			".caption.wrong": "k3: read = 77001 expected 77002",
		} {
			var got string
			b.Eval(`(e => { const r = e.getBoundingClientRect();
				return r.top > 0 && r.bottom <= innerHeight && r.right <= innerWidth ? e.textContent : "";
			})(document.querySelector("`+selector+`"))`, &got)
			if got != want {
				b.T.Errorf("%s at %d: the first screen shows %q, want %q", selector, wide, got, want)
			}
		}
	}
	b.Click(".others")
	if b.Number(`document.querySelector(".folded:not([hidden])").offsetHeight`) == 0 {
		b.T.Error("the other clients stay hidden")
	}
}

// barLabels narrows a bar until its label no longer fits.
func (b *browser) barLabels() {
	b.Open(page(b.T, "stale"), 1280, false)
	for width, want := range map[string]string{"200px": "whole", "10px": "hidden"} {
		var got string
		b.Eval(`(e => { e.style.width = "`+width+`";
			const text = new Range(); text.selectNodeContents(e);
			const label = text.getBoundingClientRect(), bar = e.getBoundingClientRect();
			return label.top >= bar.bottom ? "hidden" : label.right <= bar.right ? "whole" : "cut";
		})(document.querySelector(".whole .bar"))`, &got)
		if got != want {
			b.T.Errorf("the label of a bar of %s is %s, want %s", width, got, want)
		}
	}
}

// logFilters uses the filters of the merged log and of the nodes' logs.
func (b *browser) logFilters() {
	in := staleRun(b.T, 1)
	in.Run.Nodes = []string{"n1", "n2"}
	in.Dir = fstest.MapFS{
		"nodes/n1.log": {Data: []byte(`{"time":"noon","level":"INFO","msg":"elected","term":2}` + "\n" +
			`{"level":"error","msg":"` + markup + `"}` + "\n")},
		"nodes/n2.log": {Data: []byte("level=warn msg=\"slow disk\" ms=9\nplain text\n")},
	}
	dir := b.T.TempDir()
	b.Must(os.WriteFile(dir+"/report.html", render(b.T, in, renderings["html"]), 0o644))
	b.look("logs", "file://"+dir+"/report.html", 1280, false)
	for _, section := range []string{"#findings", "#logs"} {
		for _, step := range []struct {
			filter, value string
			want          []string
		}{
			{"level", "info", []string{"elected term=2", markup, "slow disk ms=9", "plain text"}},
			{"level", "warn", []string{markup, "slow disk ms=9"}},
			{"node", "n2", []string{"slow disk ms=9"}},
			{"level", "", []string{"slow disk ms=9", "plain text"}},
			{"text", "PLAIN", []string{"plain text"}},
		} {
			if e := b.Element(section + " [name=" + step.filter + "]"); step.filter == "text" {
				b.Must(e.Input(step.value))
			} else {
				b.Must(e.Select([]string{`[value="` + step.value + `"]`}, true, rod.SelectorTypeCSSSector))
			}
			var got []string
			b.Eval(`[...document.querySelectorAll("`+section+` .log tr:not(.event)")]
				.filter(row => row.checkVisibility()).map(row => row.cells[3].textContent)`, &got)
			if diff := cmp.Diff(got, step.want); diff != "" {
				b.T.Errorf("%s, %s %q (-got +want):\n%s", section, step.filter, step.value, diff)
			}
		}
	}
}

// copyButtons copies a command from each kind of page, opened as a file and through the site.
func (b *browser) copyButtons() {
	in := staleRun(b.T, 1)
	in.Run.Replay = "raftcheck replay 'two  spaces & " + markup + "'"
	nights := week(b.T)
	night := nights[slices.IndexFunc(nights, func(s *suitereport.Suite) bool {
		return strings.Contains(written(b.T, s.WriteHTML), `<pre class="command">raftcheck `)
	})]
	store := fstest.MapFS{
		"one/report.html":  {Data: render(b.T, in, renderings["html"])},
		"night/index.html": {Data: []byte(written(b.T, night.WriteHTML))},
		"night/suite.json": {Data: []byte(written(b.T, night.WriteJSON))},
	}
	dir := b.T.TempDir()
	b.Must(os.CopyFS(dir, store))
	server := httptest.NewServer(
		webserver.Site{Store: store, Log: slog.New(slog.DiscardHandler)}.Handler())
	defer server.Close()
	for _, root := range []string{"file://" + dir, server.URL + "/run"} {
		// The pages alternate, so that the clipboard never has the command already.
		for _, name := range []string{"/one/report.html", "/night/index.html"} {
			b.Open(root+name, 1280, false)
			want := in.Run.Replay
			if name != "/one/report.html" {
				b.Eval(`document.querySelectorAll("details").forEach(d => d.open = true)`, nil)
				b.Eval(`document.querySelector(".command").textContent`, &want)
			}
			if got := b.CopyCommand(); got != want {
				b.T.Errorf("%s: the clipboard has %q, want %q", root+name, got, want)
			}
		}
	}
}
