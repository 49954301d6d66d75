//go:build unix

package report_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/longtest"
)

// browser is a headless Chromium. It is controlled with the DevTools protocol over two pipes: JSON
// messages that end in a zero byte.
type browser struct {
	t       *testing.T
	in      io.Writer
	out     *bufio.Reader
	session string
	id      int
	// complaints are the errors on the page's console.
	complaints []string
}

// startBrowser starts Chromium, or skips the test if it is not installed.
func startBrowser(t *testing.T) *browser {
	t.Helper()
	path := ""
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if p, err := exec.LookPath(name); err == nil {
			path = p
			break
		}
	}
	if path == "" {
		t.Skip("there is no Chromium here")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Minute)
	t.Cleanup(cancel)
	// Do not use t.TempDir: a process of Chromium may still write to the directory while it is
	// removed, which would fail the test.
	profile, err := os.MkdirTemp("", "raftcheck-browser-") //nolint:usetesting // see above
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(profile) })
	args := []string{"--headless", "--disable-gpu", "--remote-debugging-pipe", "--no-first-run",
		"--user-data-dir=" + profile, "--disable-dev-shm-usage"}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox")
	}
	cmd := exec.CommandContext(ctx, path, append(args, "about:blank")...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	theirIn, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	out, theirOut, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.ExtraFiles = []*os.File{theirIn, theirOut} // its descriptors 3 and 4
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = theirIn.Close(), theirOut.Close()
	t.Cleanup(func() {
		cancel() // it has nothing to save
		_ = cmd.Wait()
		_, _ = in.Close(), out.Close()
	})
	b := &browser{t: t, in: in, out: bufio.NewReader(out)}
	var target struct{ TargetID string }
	b.call("Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	var session struct{ SessionID string }
	b.call("Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true},
		&session)
	b.session = session.SessionID
	for _, domain := range []string{"Page", "Runtime", "Log"} {
		b.call(domain+".enable", nil, nil)
	}
	return b
}

type message struct {
	ID     int
	Method string
	Params json.RawMessage
	Result json.RawMessage
	Error  *struct{ Message string }
}

// call sends a command and waits for its answer. It handles other messages in the meantime.
func (b *browser) call(method string, params, result any) {
	b.t.Helper()
	b.id++
	msg := map[string]any{"id": b.id, "method": method, "params": params}
	if params == nil {
		msg["params"] = struct{}{}
	}
	if b.session != "" {
		msg["sessionId"] = b.session
	}
	raw, err := json.Marshal(msg)
	if err != nil {
		b.t.Fatal(err)
	}
	if _, err := b.in.Write(append(raw, 0)); err != nil {
		b.t.Fatalf("%s: %v", method, err)
	}
	b.await(func(m message) bool {
		if m.ID != b.id {
			return false
		}
		if m.Error != nil {
			b.t.Fatalf("%s: %s", method, m.Error.Message)
		}
		if result != nil {
			if err := json.Unmarshal(m.Result, result); err != nil {
				b.t.Fatalf("%s: %v", method, err)
			}
		}
		return true
	})
}

// await reads messages until done returns true.
func (b *browser) await(done func(message) bool) {
	b.t.Helper()
	for {
		raw, err := b.out.ReadBytes(0)
		if err != nil {
			b.t.Fatalf("the browser is gone: %v", err)
		}
		var m message
		if err := json.Unmarshal(raw[:len(raw)-1], &m); err != nil {
			b.t.Fatal(err)
		}
		switch {
		case m.Method == "Runtime.exceptionThrown":
			b.complaints = append(b.complaints, string(m.Params))
		case m.Method == "Log.entryAdded" && strings.Contains(string(m.Params), `"error"`):
			b.complaints = append(b.complaints, string(m.Params))
		}
		if done(m) {
			return
		}
	}
}

// open shows a page with this width, in dark or light mode, and waits until it has loaded.
func (b *browser) open(url string, wide int, dark bool) {
	b.t.Helper()
	b.call("Emulation.setDeviceMetricsOverride", map[string]any{
		"width": wide, "height": 900, "deviceScaleFactor": 1, "mobile": false}, nil)
	scheme := map[bool]string{true: "dark", false: "light"}[dark]
	b.call("Emulation.setEmulatedMedia", map[string]any{"features": []any{
		map[string]any{"name": "prefers-color-scheme", "value": scheme}}}, nil)
	b.call("Page.navigate", map[string]any{"url": url}, nil)
	b.await(func(m message) bool { return m.Method == "Page.loadEventFired" })
}

// eval evaluates an expression in the page. The policy of the page does not apply to it.
func (b *browser) eval(expression string, result any) {
	b.t.Helper()
	var answer struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails json.RawMessage
	}
	b.call("Runtime.evaluate", map[string]any{
		"expression": expression, "returnByValue": true}, &answer)
	if answer.ExceptionDetails != nil {
		b.t.Fatalf("%s: %s", expression, answer.ExceptionDetails)
	}
	if result == nil {
		return
	}
	if err := json.Unmarshal(answer.Result.Value, result); err != nil {
		b.t.Fatalf("%s: %v", expression, err)
	}
}

func (b *browser) number(expression string) (n float64) {
	b.t.Helper()
	b.eval(expression, &n)
	return n
}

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
	longtest.Skip(t)
	b := startBrowser(t)
	for name, part := range map[string]func(*browser){
		"every page opens without complaint": (*browser).pages,
		"the time line filters":              (*browser).timeLine,
		"charts show values and faults":      (*browser).charts,
		"the site lists and compares":        (*browser).site,
		"the suite's page opens":             (*browser).suite,
		"a week of nights":                   (*browser).week,
	} {
		t.Run(name, func(t *testing.T) {
			b.t, b.complaints = t, nil
			part(b)
			for _, c := range b.complaints {
				t.Error(c)
			}
		})
	}
	b.t = t
}

func (b *browser) pages() {
	dark, wide := false, 1280
	for _, name := range slices.Sorted(maps.Keys(runs)) {
		dark, wide = !dark, 1640-wide // 360 is a phone
		b.look(name, page(b.t, name), wide, dark)
	}
	b.screenshot("the last page")
}

// suite opens the page of a suite, on a desktop and on a phone.
func (b *browser) suite() {
	s := report.Suite{Schema: report.Schema, File: "nightly.yaml", Runs: []report.SuiteRun{
		{Name: "etcd register all 7", Outcome: report.RunValid, Link: "../run"},
		{Name: "<img src=x>", Outcome: report.RunInvalid, Why: []string{strings.Repeat("<img>", 50)}},
	}}
	var html bytes.Buffer
	file := filepath.Join(b.t.TempDir(), "index.html")
	if err := errors.Join(s.WriteHTML(&html), os.WriteFile(file, html.Bytes(), 0o644)); err != nil {
		b.t.Fatal(err)
	}
	b.look("suite", "file://"+file, 1280, false)
	b.look("suite", "file://"+file, 360, true)
	b.screenshot("the suite")
}

// week opens the page of each night, on a desktop and on a phone. With -artifacts it keeps the
// pictures.
func (b *browser) week() {
	for day, s := range week(b.t) {
		file := filepath.Join(b.t.TempDir(), "index.html")
		if err := os.WriteFile(file, []byte(written(b.t, s.WriteHTML)), 0o644); err != nil {
			b.t.Fatal(err)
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
	b.t.Helper()
	var shot struct{ Data string }
	b.call("Page.captureScreenshot", map[string]any{"format": "png", "captureBeyondViewport": true,
		"clip": map[string]any{"x": 0, "y": 0, "scale": 1, "width": b.number("innerWidth"),
			"height": min(b.number("document.documentElement.scrollHeight"), 2600)}}, &shot)
	png, err := base64.StdEncoding.DecodeString(shot.Data)
	if err == nil {
		name = strings.ReplaceAll(name, " ", "-") + ".png"
		err = os.WriteFile(filepath.Join(b.t.ArtifactDir(), name), png, 0o644)
	}
	if err != nil {
		b.t.Error(err)
	}
}

// look opens a page and checks what is required of every page.
func (b *browser) look(name, url string, wide int, dark bool) {
	t := b.t
	t.Helper()
	b.open(url, wide, dark)
	what := fmt.Sprintf("%s at %d, dark %v", name, wide, dark)
	var headline string
	b.eval(`document.querySelector("h1").textContent`, &headline)
	if headline == "" {
		t.Errorf("%s: no headline", what)
	}
	over := b.number(`document.documentElement.scrollWidth - innerWidth`)
	if over > 0 {
		t.Errorf("%s: it is %g pixels wider than the screen", what, over)
	}
	bright := b.number(`+getComputedStyle(document.body).backgroundColor.match(/\d+/)[0]`)
	if dark != (bright < 128) {
		t.Errorf("%s: the background's red is %g", what, bright)
	}
	if n := b.number(`document.querySelectorAll("img").length`); n != 0 {
		t.Errorf("%s: a value became %g images", what, n)
	}
}

// site filters the list of runs and compares two of them, as a user would.
func (b *browser) site() {
	b.t.Helper()
	server := httptest.NewServer(site(b.t, false))
	defer server.Close()
	follow := func(action string) {
		b.eval(action, nil)
		b.await(func(m message) bool { return m.Method == "Page.loadEventFired" })
	}
	const rows = `document.querySelectorAll(".runs tbody tr").length`
	b.look("the list", server.URL, 390, false)
	b.keep("the list at 390")
	b.look("the list", server.URL, 1400, false)
	b.keep("the list at 1400")
	all := b.number(rows)
	b.eval(`document.querySelector("[name=verdict]").value = "INVALID"`, nil)
	follow(`document.querySelector("form button").click()`)
	if some := b.number(rows); some != 2 || all <= some {
		b.t.Errorf("the filter leaves %g of %g runs, want 2", some, all)
	}
	b.eval(`document.querySelectorAll(".runs input").forEach(i => i.click())`, nil)
	follow(`document.querySelector("[action='/beside'] button").click()`)
	if n := b.number(`document.querySelectorAll(".two thead a").length`); n != 2 {
		b.t.Errorf("side by side are %g runs", n)
	}
	b.screenshot("side by side")
}

// screenshot fails if the page has only one colour: a compressed picture without content is small.
func (b *browser) screenshot(what string) {
	b.t.Helper()
	var shot struct{ Data string }
	b.call("Page.captureScreenshot", map[string]any{"format": "png"}, &shot)
	png, err := base64.StdEncoding.DecodeString(shot.Data)
	if err != nil || len(png) < 5000 {
		b.t.Errorf("%s: the screenshot has %d bytes, %v", what, len(png), err)
	}
}

// timeLine tests the filter, the zoom and the links of the timeline.
func (b *browser) timeLine() {
	t := b.t
	b.open(page(t, "stale"), 1280, false)
	const ops = `document.querySelectorAll(".op:not([hidden])").length`
	const span = `+document.querySelector(".line").style.getPropertyValue("--span")`
	pick := func(key string) {
		b.eval(`(() => { const f = document.querySelector(".filter"); f.value = "`+key+`";
			f.dispatchEvent(new Event("change")); })()`, nil)
	}

	one := b.number(ops)
	pick("")
	all := b.number(ops)
	if one < 2 || all <= one {
		t.Errorf("one key shows %g operations, all keys %g", one, all)
	}
	pick("k3")
	if again := b.number(ops); again != one {
		t.Errorf("back to one key: got %g operations want %g", again, one)
	}

	before := b.number(span)
	b.eval(`document.querySelector("[data-zoom='0.5']").click()`, nil)
	if after := b.number(span); after >= before {
		t.Errorf("zooming in: from %g to %g microseconds", before, after)
	}
	b.eval(`document.querySelector("[data-zoom='0']").click()`, nil)
	whole := b.number(`+document.querySelector(".line").dataset.span`)
	if after := b.number(span); after != whole {
		t.Errorf("the whole: got %g want %g microseconds", after, whole)
	}

	b.eval(`document.querySelector(".refs a").click()`, nil)
	b.eval(`new Promise(done => requestAnimationFrame(done))`, nil)
	var hint string
	b.eval(`document.querySelector(".tell").textContent`, &hint)
	if on := b.number(`document.querySelectorAll(".op.on.evidence").length`); on != 1 ||
		!strings.Contains(hint, "write 77002") {
		t.Errorf("a jump to the evidence: %g marked, told %q", on, hint)
	}
}

// charts points at the middle of a chart in each section, where a fault is in force.
func (b *browser) charts() {
	b.open(page(b.t, "valid"), 1280, false)
	for section, want := range map[string]string{"#charts": "ok/s", "#usage": "; n1 0.0"} {
		b.eval(`document.querySelector("`+section+` .plot:not(.time)").dispatchEvent(
			new PointerEvent("pointermove", {clientX: 600}))`, nil)
		var got string
		b.eval(`document.querySelector("`+section+` .hint").textContent`, &got)
		if !strings.Contains(got, want) || !strings.Contains(got, "faults: partition-leader") {
			b.t.Errorf("%s under the pointer: got %q, want %q and the fault", section, got, want)
		}
	}
}
