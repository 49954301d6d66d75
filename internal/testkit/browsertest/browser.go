//go:build unix

package browsertest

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

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// Browser is a tab of a headless Chromium.
type Browser struct {
	// T is the test that errors fail.
	T   *testing.T
	Tab *rod.Page

	mu sync.Mutex // guards pageErrors
	// pageErrors holds the errors on the console, and the requests for anything but a page.
	pageErrors []string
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
func (b *Browser) launch() pipes {
	t := b.T
	t.Helper()
	path := browserPath(t)
	// Do not use t.TempDir: a process of Chromium may still write to the directory while it is
	// removed, which would fail the test.
	profile, err := os.MkdirTemp("", "raftcheck-browser-")
	b.Must(err)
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
	b.Must(err)
	out, theirOut, err := os.Pipe()
	b.Must(err)
	cmd.ExtraFiles = []*os.File{theirIn, theirOut} // its descriptors 3 and 4
	b.Must(cmd.Start())
	_, _ = theirIn.Close(), theirOut.Close()
	t.Cleanup(func() { _, _, _ = cmd.Wait(), in.Close(), out.Close() })
	return pipes{in, bufio.NewReader(out)}
}

// Start starts the installed browser, and opens a tab. The test counts as long, unless
// RAFTCHECK_REQUIRE_BROWSER is set.
func Start(t *testing.T) *Browser {
	t.Helper()
	if os.Getenv("RAFTCHECK_REQUIRE_BROWSER") == "" {
		testenv.SkipUnlessLong(t)
	}
	b := &Browser{T: t}
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	t.Cleanup(cancel)
	chromium := rod.New().Context(ctx).NoDefaultDevice().Client(cdp.New().Start(b.launch()))
	b.Must(chromium.Connect())
	var err error
	b.Tab, err = chromium.Page(proto.TargetCreateTarget{})
	b.Must(err)
	var listener sync.WaitGroup
	t.Cleanup(listener.Wait)
	listener.Go(b.Tab.EachEvent(
		func(e *proto.RuntimeExceptionThrown) {
			details, _ := json.Marshal(e.ExceptionDetails)
			b.addError(string(details))
		},
		func(e *proto.LogEntryAdded) {
			if e.Entry.Level == proto.LogLogEntryLevelError {
				b.addError(e.Entry.URL + ": " + e.Entry.Text)
			}
		},
		func(e *proto.NetworkRequestWillBeSent) {
			if e.Type != proto.NetworkResourceTypeDocument && !strings.HasPrefix(e.Request.URL, "data:") {
				b.addError("a request for " + e.Request.URL)
			}
		}))
	return b
}

func (b *Browser) addError(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pageErrors = append(b.pageErrors, text)
}

// TakeErrors returns the console errors and unexpected requests since the last call.
func (b *Browser) TakeErrors() (all []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	all, b.pageErrors = b.pageErrors, nil
	return all
}

// Must ends the test if there is an error.
func (b *Browser) Must(err error) {
	b.T.Helper()
	if err != nil {
		b.T.Fatal(err)
	}
}

// Load waits for the page that navigate opens.
func (b *Browser) Load(navigate func()) {
	wait := b.Tab.WaitEvent(&proto.PageLoadEventFired{})
	navigate()
	wait()
}

// Open shows a page with this width, in dark or light mode, and waits until it has loaded.
func (b *Browser) Open(url string, width int, dark bool) {
	b.T.Helper()
	b.Must(b.Tab.SetViewport(
		&proto.EmulationSetDeviceMetricsOverride{Width: width, Height: 800, DeviceScaleFactor: 1}))
	b.Must(proto.EmulationSetEmulatedMedia{Features: []*proto.EmulationMediaFeature{{
		Name: "prefers-color-scheme", Value: map[bool]string{true: "dark", false: "light"}[dark],
	}}}.Call(b.Tab))
	b.Load(func() { b.Must(b.Tab.Navigate(url)) })
}

// Eval evaluates an expression in the page, and waits if it is a promise. The content security
// policy of the page does not apply to it.
func (b *Browser) Eval(expression string, result any) {
	b.T.Helper()
	response, err := proto.RuntimeEvaluate{
		Expression: expression, ReturnByValue: true, AwaitPromise: true}.Call(b.Tab)
	b.Must(err)
	if response.ExceptionDetails != nil {
		b.T.Fatalf("%s: %s", expression, response.Result.Description)
	}
	if result != nil {
		b.Must(response.Result.Value.Unmarshal(result))
	}
}

// Number evaluates a numeric expression in the page.
func (b *Browser) Number(expression string) (n float64) {
	b.T.Helper()
	b.Eval(expression, &n)
	return n
}

// Element returns the first element that a selector matches.
func (b *Browser) Element(selector string) *rod.Element {
	b.T.Helper()
	all, err := b.Tab.Elements(selector)
	if err != nil || all.Empty() {
		b.T.Fatalf("the page has no %s: %v", selector, err)
	}
	return all.First()
}

// Click clicks with the mouse. Unlike a click by a script, that lets a page write to the clipboard.
func (b *Browser) Click(selector string) {
	b.T.Helper()
	b.Must(b.Element(selector).Click(proto.InputMouseButtonLeft, 1))
}

// CopyCommand clicks the first copy button. It returns the text in the clipboard, by pasting it
// into a new text area.
func (b *Browser) CopyCommand() (text string) {
	b.T.Helper()
	b.Click(".copyable button")
	b.Must(b.Element(".copyable button").Wait(rod.Eval(`() => this.textContent !== "Copy"`)))
	b.Eval(`document.body.appendChild(document.createElement("textarea")).focus()`, nil)
	b.Must(proto.InputDispatchKeyEvent{Type: proto.InputDispatchKeyEventTypeKeyDown,
		Commands: []string{"paste"}}.Call(b.Tab))
	b.Eval(`document.activeElement.value`, &text)
	return text
}
