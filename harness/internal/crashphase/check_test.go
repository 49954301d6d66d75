package crashphase

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// behaviour is what a scripted node does on some files.
type behaviour struct {
	prints     string
	exitsAfter time.Duration // 0 for never
	silent     bool          // it does not respond
	sleeps     bool          // it uses neither its disk nor the CPU
	readyAfter time.Duration
	starves    bool // it always waits for a CPU
	spins      bool
}

// scriptedHost has a single crash state, named "state". A start adds "+" to the name of its files.
type scriptedHost struct {
	cluster.Pod
	script func(files string, starts int) behaviour
	output *outputReader
	wiped  bool

	files, current string
	starts         map[string]int
	now            behaviour
	began          time.Time
}

func (h *scriptedHost) Start(context.Context) error {
	h.starts[h.files]++
	h.now, h.began = h.script(h.files, h.starts[h.files]), time.Now()
	h.files += "+"
	for line := range strings.Lines(h.now.prints) {
		h.output.read([]byte(strings.TrimSuffix(line, "\n")))
	}
	return nil
}

func (h *scriptedHost) isGone() bool {
	return h.now.exitsAfter > 0 && time.Since(h.began) >= h.now.exitsAfter
}

func (h *scriptedHost) CallAgent(_ context.Context, op string, args, out any) error {
	switch op {
	case crashstate.OpAwaitIdle:
		time.Sleep(20 * time.Millisecond)
		a := crashstate.Activity{Gone: h.isGone(), Idle: !h.now.starves && !h.now.spins}
		if !h.now.sleeps {
			a.UsedDisk, a.CPU = true, time.Second
		}
		if h.now.spins {
			a.CPU = time.Since(h.began)
		}
		*out.(*crashstate.Activity) = a
	case crashstate.OpExport:
		*out.(*[]byte) = []byte(h.current)
	case crashstate.OpLoad:
		out.(*crashstate.Loaded).Found = args != crashstate.Next || h.current == ""
		switch source := args.(crashstate.Source); source {
		case crashstate.Next:
			h.files, h.current = "state", "state"
		case crashstate.AsItIs:
			h.current = h.files
		case crashstate.Current:
			h.files = h.current
		default:
			h.files = string(source)
		}
	}
	return nil
}

func (h *scriptedHost) Finish(context.Context) (cluster.Exit, error) {
	return cluster.Exit{Code: 1, Actions: cluster.Actions{Killed: !h.isGone()}}, nil
}

func (h *scriptedHost) Status(context.Context, sut.NodeID) (sut.Status, error) {
	if h.now.silent || time.Since(h.began) < h.now.readyAfter {
		return sut.Status{}, errors.New("no answer")
	}
	return sut.Status{}, nil
}

func (*scriptedHost) Divert(context.Context, func([]byte)) error { return nil }
func (*scriptedHost) Launched() crashstate.Launch                { return crashstate.Launch{} }
func (h *scriptedHost) IsWiped() bool                            { return h.wiped }

func TestOnlyTheStateIsBlamedOnTheStore(t *testing.T) {
	exits := func(text string) behaviour {
		return behaviour{prints: text, exitsAfter: time.Millisecond}
	}
	const trace = "panic: runtime error: index out of range\n\ngoroutine 1 [running]:\n" +
		"example.com/wal.Open(0x1)\n"
	type script = map[string]behaviour
	for _, c := range []struct {
		name   string
		script script
		once   bool // only the first start on any files follows the script
		want   string
	}{
		{name: "a node that always starts", want: "1 recovered"},
		{name: "a node that never answers alone", want: "1 recovered",
			script: script{"baseline": {silent: true}, "state": {silent: true}, "state+": {silent: true}}},
		{name: "an exit", script: script{"state": exits("bad log")}, want: "failed on state: "},
		{name: "an exit at the second start", script: script{"state+": exits("bad log")},
			want: "failed on state+: "},
		{name: "a panic names its function", script: script{"state": exits(trace)},
			want: "failed on state: panic: runtime error: index out of range, in wal.Open"},
		{name: "an exit that does not repeat", script: script{"state": exits("bad log")}, once: true,
			want: "1 undecided"},
		{name: "a panic that does not repeat", script: script{"state": exits("panic: bad")}, once: true,
			want: "failed on state: panic: bad"},
		{name: "a node that needs its peers until it has joined", want: "1 undecided",
			script: script{"state": exits("no peer at 12:00"), "empty": exits("no peer at 12:01")}},
		{name: "such a node with another error", want: "failed on state: ",
			script: script{"state": exits("bad log"), "empty": exits("no peer")}},
		{name: "a node that always needs its peers", want: "with no data loss (exit code 1: no peer)",
			script: script{"baseline": exits("no peer"), "state": exits("no peer")}},
		{name: "a node that gives up after it has answered", want: "does not start even on a state",
			script: script{"baseline": {exitsAfter: time.Second},
				"state": {exitsAfter: time.Second, silent: true}}},
		{name: "a start script that waits for peers", want: "opens no file",
			script: script{"baseline": {silent: true, sleeps: true}}},
		{name: "a start script that waits only on this state", want: "1 undecided",
			script: script{"baseline": {silent: true}, "state": {silent: true, sleeps: true}}},
		{name: "a node that hangs", script: script{"state": {silent: true}}, want: "hung on state"},
		{name: "a hang at the second start", script: script{"state+": {silent: true}},
			want: "hung on state+"},
		{name: "an endless loop", script: script{"state": {silent: true, spins: true}},
			want: "hung on state"},
		{name: "a hang that does not repeat", script: script{"state": {silent: true}}, once: true,
			want: "1 recovered"},
		{name: "a slow recovery", script: script{"state": {readyAfter: 9 * time.Second}},
			want: "1 recovered"},
		{name: "a store that always starts slowly", want: "1 recovered", script: script{
			"baseline": {readyAfter: 1900 * time.Millisecond}, "state": {readyAfter: 15 * time.Second}}},
		{name: "a late exit", script: script{"state": {silent: true, exitsAfter: 5 * time.Second}},
			want: "failed on state: "},
		{name: "a busy machine", script: script{"state": {silent: true, starves: true}},
			want: "1 undecided"},
		{name: "a node that waits for its peers until it has joined", want: "1 undecided",
			script: script{"state": {silent: true}, "empty": {silent: true}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := checkScripted(t, func(files string, starts int) behaviour {
				if c.once && starts > 1 {
					return behaviour{}
				}
				return c.script[files]
			})
			if !strings.Contains(got, c.want) || strings.Contains(got, ";") {
				t.Errorf("got %q, want only %q", got, c.want)
			}
		})
	}
}

func TestAHangDoesNotCountIfTheBaselineStopsResponding(t *testing.T) {
	got := checkScripted(t, func(files string, starts int) behaviour {
		return behaviour{silent: files == "state" || starts > 1}
	})
	if want := "1 undecided"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// checkScripted checks a scripted node, and returns its results with semicolons between them.
func checkScripted(t *testing.T, script func(string, int) behaviour) string {
	patterns, err := logalarm.Of(nil)
	if err != nil {
		t.Fatal(err)
	}
	h := &scriptedHost{script: script, output: &outputReader{patterns: patterns},
		starts: map[string]int{}}
	c := &nodeCheck{isolatedNode: isolatedNode{"n1", h, h.Status, h.output}, startLimit: minStartLimit,
		hangLimit: 10 * time.Second,
		phase:     &Phase{Spec: cluster.Spec{LogDir: t.TempDir()}}}
	synctest.Test(t, func(t *testing.T) {
		if err := c.checkAll(t.Context(), 1, time.Minute); err != nil {
			t.Fatal(err)
		}
	})
	var all []string
	for text, holds := range map[string]bool{
		"1 recovered": c.summary.Recovered == 1, "1 undecided": c.summary.Undecided == 1,
		c.summary.Untestable: c.summary.Untestable != "",
	} {
		if holds {
			all = append(all, text)
		}
	}
	for _, f := range c.failures {
		if f.Hung > 0 {
			all = append(all, "hung on "+h.current)
			continue
		}
		all = append(all, fmt.Sprintf("failed on %s: %s", h.current, f.Line))
	}
	return strings.Join(all, ";")
}

func TestASecretIsFoundAnywhereInAnArchive(t *testing.T) {
	hide := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("hunter2"), nil) }
	for _, c := range []struct {
		at   int
		text string
	}{{0, "hunter2"}, {1<<20 - 64<<10 - 3, "hunter2"}, {3 << 20, "hunter2"}, {100, "harmless"}} {
		var packed bytes.Buffer
		zip := gzip.NewWriter(&packed)
		_, err := zip.Write(append(make([]byte, c.at), c.text...))
		if err = errors.Join(err, zip.Close()); err != nil {
			t.Fatal(err)
		}
		if got := hasSecret(packed.Bytes(), hide); got != (c.text == "hunter2") {
			t.Errorf("%s at %d: got %v", c.text, c.at, got)
		}
	}
}

func TestAPrivateKeyIsASecretThatNobodyHasToDeclare(t *testing.T) {
	for kind, want := range map[string]bool{
		"PRIVATE KEY": true, "EC PRIVATE KEY": true, "CERTIFICATE": false, "PUBLIC KEY": false,
	} {
		var packed bytes.Buffer
		zip := gzip.NewWriter(&packed)
		err := pem.Encode(zip, &pem.Block{Type: kind, Bytes: []byte("content")})
		if err = errors.Join(err, zip.Close()); err != nil {
			t.Fatal(err)
		}
		if got := hasSecret(packed.Bytes(), nil); got != want {
			t.Errorf("%s: got %v, want %v", kind, got, want)
		}
	}
}
