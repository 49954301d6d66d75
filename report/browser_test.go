//go:build unix

package report_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-rod/rod/lib/proto"

	"github.com/raftcheck/raftcheck/internal/testkit/browsertest"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// browser has the parts of [TestInABrowser] as methods.
type browser struct{ *browsertest.Browser }

// page writes the page of a run to a file and returns its URL.
func page(t *testing.T, name string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name+".html")
	if err := os.WriteFile(file, render(t, runs[name](t), renderings["html"]), 0o644); err != nil {
		t.Fatal(err)
	}
	return "file://" + file
}

// TestInABrowser opens the pages in a browser. All parts share one browser, since its start takes
// longer than they do.
func TestInABrowser(t *testing.T) {
	b := &browser{browsertest.Start(t)}
	for name, part := range map[string]func(*browser){
		"every page opens without complaint": (*browser).pages,
		"the time line filters":              (*browser).timeLine,
		"charts show values and faults":      (*browser).charts,
		"the site lists and compares":        (*browser).site,
		"the suite's page opens":             (*browser).suite,
		"the first screen shows the failure": (*browser).firstScreen,
		"no bar has a cut label":             (*browser).barLabels,
		"logs have filters":                  (*browser).logFilters,
		"buttons copy commands":              (*browser).copyButtons,
		"a week of nights":                   (*browser).week,
	} {
		t.Run(name, func(t *testing.T) {
			b.T = t
			part(b)
			for _, c := range b.TakeErrors() {
				t.Error(c)
			}
		})
	}
	b.T = t
}

func (b *browser) pages() {
	dark, wide := false, 1280
	for _, name := range slices.Sorted(maps.Keys(runs)) {
		dark, wide = !dark, 1640-wide // 360 is a phone
		b.look(name, page(b.T, name), wide, dark)
	}
	b.screenshot("the last page")
}

// suite opens the page of a suite, on a desktop and on a phone.
func (b *browser) suite() {
	s := suitereport.Suite{Results: night.Results{File: "nightly.yaml", Runs: []night.Run{
		{Name: "etcd register all 7", Outcome: failure.Valid, Link: "../run"},
		{Name: "<img src=x>", Outcome: failure.Invalid, Why: []string{strings.Repeat("<img>", 50)}},
	}}}
	var html bytes.Buffer
	file := filepath.Join(b.T.TempDir(), "index.html")
	if err := errors.Join(s.WriteHTML(&html), os.WriteFile(file, html.Bytes(), 0o644)); err != nil {
		b.T.Fatal(err)
	}
	b.look("suite", "file://"+file, 1280, false)
	b.look("suite", "file://"+file, 360, true)
	b.screenshot("the suite")
}

// week opens the page of each night, on a desktop and on a phone. With -artifacts it keeps the
// pictures.
func (b *browser) week() {
	for day, s := range week(b.T) {
		file := filepath.Join(b.T.TempDir(), "index.html")
		if err := os.WriteFile(file, []byte(written(b.T, s.WriteHTML)), 0o644); err != nil {
			b.T.Fatal(err)
		}
		for _, wide := range []int{1400, 390} {
			name := fmt.Sprintf("night %d at %d", day+1, wide)
			b.look(name, "file://"+file, wide, day%2 == 1)
			b.keep(name)
		}
	}
}

// keep adds a picture of the whole page to the artifacts of the test.
func (b *browser) keep(name string) {
	b.T.Helper()
	png, err := b.Tab.Screenshot(false, &proto.PageCaptureScreenshot{CaptureBeyondViewport: true,
		Clip: &proto.PageViewport{Scale: 1, Width: b.Number("innerWidth"),
			Height: min(b.Number("document.documentElement.scrollHeight"), 2600)}})
	if err == nil {
		name = strings.ReplaceAll(name, " ", "-") + ".png"
		err = os.WriteFile(filepath.Join(b.T.ArtifactDir(), name), png, 0o644)
	}
	if err != nil {
		b.T.Error(err)
	}
}

// look opens a page and checks what is required of every page.
func (b *browser) look(name, url string, wide int, dark bool) {
	t := b.T
	t.Helper()
	b.Open(url, wide, dark)
	what := fmt.Sprintf("%s at %d, dark %v", name, wide, dark)
	var headline string
	b.Eval(`document.querySelector("h1").textContent`, &headline)
	if headline == "" {
		t.Errorf("%s: no headline", what)
	}
	over := b.Number(`document.documentElement.scrollWidth - innerWidth`)
	if over > 0 {
		t.Errorf("%s: it is %g pixels wider than the screen", what, over)
	}
	bright := b.Number(`+getComputedStyle(document.body).backgroundColor.match(/\d+/)[0]`)
	if dark != (bright < 128) {
		t.Errorf("%s: the background's red is %g", what, bright)
	}
	if n := b.Number(`document.querySelectorAll("img").length`); n != 0 {
		t.Errorf("%s: a value became %g images", what, n)
	}
}

// site filters the list of runs and compares two of them, as a user would.
func (b *browser) site() {
	b.T.Helper()
	server := httptest.NewServer(site(b.T, false))
	defer server.Close()
	follow := func(action string) {
		b.Load(func() { b.Eval(action, nil) })
	}
	const rows = `document.querySelectorAll(".runs tbody tr").length`
	b.look("the list", server.URL, 390, false)
	b.keep("the list at 390")
	b.look("the list", server.URL, 1400, false)
	b.keep("the list at 1400")
	all := b.Number(rows)
	b.Eval(`document.querySelector("[name=verdict]").value = "INVALID"`, nil)
	follow(`document.querySelector("form button").click()`)
	if some := b.Number(rows); some != 2 || all <= some {
		b.T.Errorf("the filter leaves %g of %g runs, want 2", some, all)
	}
	b.Eval(`document.querySelectorAll(".runs input").forEach(i => i.click())`, nil)
	follow(`document.querySelector("[action='/beside'] button").click()`)
	if n := b.Number(`document.querySelectorAll(".two thead a").length`); n != 2 {
		b.T.Errorf("side by side are %g runs", n)
	}
	b.screenshot("side by side")
}

// screenshot fails if the page has only one colour: a compressed picture without content is small.
func (b *browser) screenshot(what string) {
	b.T.Helper()
	png, err := b.Tab.Screenshot(false, nil)
	if err != nil || len(png) < 5000 {
		b.T.Errorf("%s: the screenshot has %d bytes, %v", what, len(png), err)
	}
}

// timeLine tests the filter, the zoom and the links of the timeline.
func (b *browser) timeLine() {
	t := b.T
	b.Open(page(t, "stale"), 1280, false)
	const ops = `document.querySelectorAll(".op:not([hidden])").length`
	const span = `+document.querySelector(".line").style.getPropertyValue("--span")`
	pick := func(key string) {
		b.Eval(`(() => { const f = document.querySelector(".filter"); f.value = "`+key+`";
			f.dispatchEvent(new Event("change")); })()`, nil)
	}

	one := b.Number(ops)
	pick("")
	all := b.Number(ops)
	if one < 2 || all <= one {
		t.Errorf("one key shows %g operations, all keys %g", one, all)
	}
	pick("k3")
	if again := b.Number(ops); again != one {
		t.Errorf("back to one key: got %g operations want %g", again, one)
	}

	before := b.Number(span)
	b.Click("[data-zoom='0.5']")
	if after := b.Number(span); after >= before {
		t.Errorf("zooming in: from %g to %g microseconds", before, after)
	}
	b.Eval(`document.querySelector("[data-zoom='0']").click()`, nil)
	whole := b.Number(`+document.querySelector(".line").dataset.span`)
	if after := b.Number(span); after != whole {
		t.Errorf("the whole: got %g want %g microseconds", after, whole)
	}

	b.Eval(`document.querySelector(".refs a").click()`, nil)
	b.Eval(`new Promise(done => requestAnimationFrame(done))`, nil)
	var hint string
	b.Eval(`document.querySelector(".tell").textContent`, &hint)
	if on := b.Number(`document.querySelectorAll(".op.on.evidence").length`); on != 1 ||
		!strings.Contains(hint, "write 77002") {
		t.Errorf("a jump to the evidence: %g marked, told %q", on, hint)
	}
}

// charts points at the middle of a chart in each section, where a fault is active.
func (b *browser) charts() {
	b.Open(page(b.T, "valid"), 1280, false)
	for section, want := range map[string]string{"#charts": "ok/s", "#usage": ": n1 0.0"} {
		b.Eval(`document.querySelector("`+section+` .plot:not(.time)").dispatchEvent(
			new PointerEvent("pointermove", {clientX: 600}))`, nil)
		var got string
		b.Eval(`document.querySelector("`+section+` .hint").textContent`, &got)
		if !strings.Contains(got, want) || !strings.Contains(got, "faults: partition-leader") {
			b.T.Errorf("%s under the pointer: got %q, want %q and the fault", section, got, want)
		}
	}
}
