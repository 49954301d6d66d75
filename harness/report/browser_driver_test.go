//go:build unix

package report_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-rod/rod"
	"github.com/go-rod/rod/lib/cdp"
	"github.com/go-rod/rod/lib/proto"
)

// browser is a tab of a headless Chromium.
type browser struct {
	t   *testing.T
	tab *rod.Page

	mu sync.Mutex // guards complaints
	// complaints are the errors on the console, and the requests for anything but a page.
	complaints []string
}

// pipes carry the DevTools protocol: JSON messages that end in a zero byte. Unlike a debugging
// port, they are closed to other users, and Chromium exits if the test is killed.
type pipes struct {
	in  io.Writer
	out *bufio.Reader
}

func (p pipes) Send(message []byte) error {
	_, err := p.in.Write(append(message, 0))
	return err
}

func (p pipes) Read() ([]byte, error) {
	message, err := p.out.ReadBytes(0)
	return bytes.TrimSuffix(message, []byte{0}), err
}

// browserPath returns the installed browser. Without a browser it skips the test, unless
// RAFTCHECK_REQUIRE_BROWSER is set.
func browserPath(t *testing.T) string {
	t.Helper()
	// Ubuntu's Chromium is a snap, which cannot read the files of the test.
	for _, name := range []string{"google-chrome", "chromium", "chromium-browser"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	if os.Getenv("RAFTCHECK_REQUIRE_BROWSER") != "" {
		t.Fatal("RAFTCHECK_REQUIRE_BROWSER is set, but neither Chrome nor Chromium is installed")
	}
	t.Skip("neither Chrome nor Chromium is installed")
	return ""
}

// launch starts the browser, which runs until the test ends.
func (b *browser) launch() pipes {
	t := b.t
	t.Helper()
	path := browserPath(t)
	// Do not use t.TempDir: a process of Chromium may still write to the directory while it is
	// removed, which would fail the test.
	profile, err := os.MkdirTemp("", "raftcheck-browser-") //nolint:usetesting // see above
	b.must(err)
	t.Cleanup(func() { _ = os.RemoveAll(profile) })
	args := []string{"--headless", "--disable-gpu", "--remote-debugging-pipe", "--no-first-run",
		"--user-data-dir=" + profile, "--disable-dev-shm-usage", "--disable-background-networking",
		"--disable-component-update", "--no-proxy-server",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox")
	}
	cmd := exec.CommandContext(t.Context(), path, append(args, "about:blank")...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	theirIn, in, err := os.Pipe()
	b.must(err)
	out, theirOut, err := os.Pipe()
	b.must(err)
	cmd.ExtraFiles = []*os.File{theirIn, theirOut} // its descriptors 3 and 4
	b.must(cmd.Start())
	_, _ = theirIn.Close(), theirOut.Close()
	t.Cleanup(func() { _, _, _ = cmd.Wait(), in.Close(), out.Close() })
	return pipes{in, bufio.NewReader(out)}
}

// startBrowser starts the installed browser, and opens a tab.
func startBrowser(t *testing.T) *browser {
	t.Helper()
	b := &browser{t: t}
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	t.Cleanup(cancel)
	chromium := rod.New().Context(ctx).NoDefaultDevice().Client(cdp.New().Start(b.launch()))
	b.must(chromium.Connect())
	var err error
	b.tab, err = chromium.Page(proto.TargetCreateTarget{})
	b.must(err)
	var listener sync.WaitGroup
	t.Cleanup(listener.Wait)
	listener.Go(b.tab.EachEvent(
		func(e *proto.RuntimeExceptionThrown) {
			details, _ := json.Marshal(e.ExceptionDetails)
			b.complain(string(details))
		},
		func(e *proto.LogEntryAdded) {
			if e.Entry.Level == proto.LogLogEntryLevelError {
				b.complain(e.Entry.URL + ": " + e.Entry.Text)
			}
		},
		func(e *proto.NetworkRequestWillBeSent) {
			if e.Type != proto.NetworkResourceTypeDocument && !strings.HasPrefix(e.Request.URL, "data:") {
				b.complain("a request for " + e.Request.URL)
			}
		}))
	return b
}

func (b *browser) complain(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.complaints = append(b.complaints, text)
}

// takeComplaints returns the complaints since the last call.
func (b *browser) takeComplaints() (all []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	all, b.complaints = b.complaints, nil
	return all
}

func (b *browser) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// load waits for the page that navigate opens.
func (b *browser) load(navigate func()) {
	wait := b.tab.WaitEvent(&proto.PageLoadEventFired{})
	navigate()
	wait()
}

// open shows a page with this width, in dark or light mode, and waits until it has loaded.
func (b *browser) open(url string, wide int, dark bool) {
	b.t.Helper()
	b.must(b.tab.SetViewport(
		&proto.EmulationSetDeviceMetricsOverride{Width: wide, Height: 800, DeviceScaleFactor: 1}))
	b.must(proto.EmulationSetEmulatedMedia{Features: []*proto.EmulationMediaFeature{{
		Name: "prefers-color-scheme", Value: map[bool]string{true: "dark", false: "light"}[dark],
	}}}.Call(b.tab))
	b.load(func() { b.must(b.tab.Navigate(url)) })
}

// eval evaluates an expression in the page, and waits if it is a promise. The policy of the page
// does not apply to it.
func (b *browser) eval(expression string, result any) {
	b.t.Helper()
	response, err := proto.RuntimeEvaluate{
		Expression: expression, ReturnByValue: true, AwaitPromise: true}.Call(b.tab)
	b.must(err)
	if response.ExceptionDetails != nil {
		b.t.Fatalf("%s: %s", expression, response.Result.Description)
	}
	if result != nil {
		b.must(response.Result.Value.Unmarshal(result))
	}
}

func (b *browser) number(expression string) (n float64) {
	b.t.Helper()
	b.eval(expression, &n)
	return n
}

// element returns the first element that a selector matches.
func (b *browser) element(selector string) *rod.Element {
	b.t.Helper()
	all, err := b.tab.Elements(selector)
	if err != nil || all.Empty() {
		b.t.Fatalf("the page has no %s: %v", selector, err)
	}
	return all.First()
}

// click clicks with the mouse. Unlike a click by a script, that lets a page write to the clipboard.
func (b *browser) click(selector string) {
	b.t.Helper()
	b.must(b.element(selector).Click(proto.InputMouseButtonLeft, 1))
}

// paste returns the text in the clipboard, by pasting it into a new text area.
func (b *browser) paste() (text string) {
	b.t.Helper()
	b.eval(`document.body.appendChild(document.createElement("textarea")).focus()`, nil)
	b.must(proto.InputDispatchKeyEvent{Type: proto.InputDispatchKeyEventTypeKeyDown,
		Commands: []string{"paste"}}.Call(b.tab))
	b.eval(`document.activeElement.value`, &text)
	return text
}
