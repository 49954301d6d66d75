//go:build unix

package attach

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// scripted is a system whose commands add their arguments to the file "calls", and then run the
// script that is named after their action, if it exists.
type scripted struct {
	sut.System
	*attachspec.Cluster
}

func (scripted) Name() string                    { return "scripted" }
func (s scripted) Attached() *attachspec.Cluster { return s.Cluster }

func newScripted(t *testing.T) scripted {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	return scriptedIn(t.TempDir())
}

func scriptedIn(dir string) scripted {
	c := &attachspec.Cluster{Dir: dir, Timeout: time.Minute,
		Commands: map[attachspec.Action]func(attachspec.Call) ([]string, error){},
		Undo: map[attachspec.Action]attachspec.Action{
			attachspec.Kill: attachspec.Start, attachspec.Pause: attachspec.Resume,
			attachspec.CutLink: attachspec.RestoreLink, attachspec.ShiftClock: attachspec.RestoreClock,
		}}
	for _, id := range []sut.NodeID{"n1", "n2", "n3"} {
		c.Nodes = append(c.Nodes, attachspec.Node{ID: id, Endpoint: string(id) + ".invalid:1"})
	}
	for inject, undo := range c.Undo {
		c.Commands[inject], c.Commands[undo] = scriptCommand, scriptCommand
	}
	return scripted{Cluster: c}
}

func scriptCommand(call attachspec.Call) ([]string, error) {
	argument := string(call.Peer)
	if call.Offset != 0 {
		argument = call.Offset.String()
	}
	return []string{"sh", "-c", `echo $0 $@ >>calls; [ ! -f $0 ] || . ./$0`, string(call.Action),
		string(call.Node), argument}, nil
}

func (s scripted) write(t *testing.T, name, text string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(s.Dir, name), []byte(text), 0o600))
}

func (s scripted) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.Dir, name)) // it may not exist yet
	return string(text)
}

// await waits until a file contains a text.
func (s scripted) await(t *testing.T, name, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	hasText := func() bool { return strings.Contains(s.read(name), text) }
	if wait.Until(ctx, wait.Interval, hasText) != nil {
		t.Fatalf("%s has %q, want %q", name, s.read(name), text)
	}
}

func (s scripted) wantCalls(t *testing.T, want ...string) {
	t.Helper()
	got := strings.FieldsFunc(s.read("calls"), func(r rune) bool { return r == '\n' })
	if diff := cmp.Diff(got, append([]string{}, want...)); diff != "" {
		t.Errorf("calls (-got +want):\n%s", diff)
	}
}

func (s scripted) up(t *testing.T) *attachedCluster {
	t.Helper()
	c, err := Runtime{}.Up(t.Context(), cluster.Spec{System: s, LogDir: s.Dir})
	must(t, err)
	t.Cleanup(func() { must(t, c.Down(t.Context())) })
	return c.(*attachedCluster)
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got the error %v, want %q", err, text)
	}
}

func TestEachFaultIsInjectedAndHealedOnce(t *testing.T) {
	s, ctx := newScripted(t), t.Context()
	c := s.up(t)
	h := c.hosts["n1"]
	must(t, h.Start(ctx), h.Signal(ctx, cluster.Cont), h.Cut(ctx, nil),
		h.Cut(ctx, []sut.NodeID{"n2"}), h.Cut(ctx, []sut.NodeID{"n2", "n3"}),
		h.Cut(ctx, []sut.NodeID{"n3"}),
		h.SkewClocks(ctx, &wire.Skew{Offset: time.Second}, nil),
		h.SkewClocks(ctx, &wire.Skew{Offset: -time.Second}, nil),
		h.Signal(ctx, cluster.Stop), h.Signal(ctx, cluster.Kill), h.Signal(ctx, cluster.Kill),
		c.Down(ctx), Runtime{}.Check(ctx))
	s.wantCalls(t, "cut_link n1 n2", "cut_link n1 n3", "restore_link n1 n2",
		"shift_clock n1 1s", "restore_clock n1 1s", "shift_clock n1 -1s",
		"pause n1", "resume n1", "kill n1",
		"start n1", "restore_clock n1 -1s", "restore_link n1 n3")
}

func TestNoFaultIsInjectedUnlessItsUndoWasSaved(t *testing.T) {
	s := newScripted(t)
	c := s.up(t)
	must(t, os.RemoveAll(filepath.Dir(c.journal.path)))
	wantError(t, c.Host("n1").Signal(t.Context(), cluster.Kill), "save the commands")
	must(t, c.Down(t.Context()))
	s.wantCalls(t)
}

func TestFailedCommandEndsTheRunAndIsUndone(t *testing.T) {
	s, ctx := newScripted(t), t.Context()
	s.write(t, "kill", "echo connection lost; exit 3")
	c := s.up(t)
	wantError(t, c.Host("n1").Signal(ctx, cluster.Kill), `status 3; it printed "connection lost"`)
	wantError(t, c.Err(), "kill of n1")
	wantError(t, c.Host("n2").Signal(ctx, cluster.Stop), "ending")
	wantError(t, c.Down(ctx), "inject its fault later")
	s.wantCalls(t, "kill n1", "start n1")
}

func TestMissingProgramLeavesNothingToHeal(t *testing.T) {
	s := newScripted(t)
	s.Commands[attachspec.Kill] = func(attachspec.Call) ([]string, error) {
		return []string{"./no"}, nil
	}
	c := s.up(t)
	wantError(t, c.Host("n1").Signal(t.Context(), cluster.Kill), "could not start")
	must(t, c.Down(t.Context()))
	s.wantCalls(t)
}

func TestCommandThatTimesOutIsUndoneAgainByCleanup(t *testing.T) {
	s, ctx := newScripted(t), t.Context()
	s.Commands[attachspec.Kill] = func(attachspec.Call) ([]string, error) {
		return []string{"sleep", "60"}, nil
	}
	c := s.up(t)
	c.journal.Timeout = 50 * time.Millisecond
	wantError(t, c.Host("n1").Signal(ctx, cluster.Kill), "timed out after 50ms")
	c.journal.Timeout = s.Timeout
	wantError(t, c.Down(ctx), "may still have faults")
	s.wantCalls(t, "start n1")
	endWaitForLateFaults(t)
	err := Heal(ctx, func(string) {})
	must(t, err, Runtime{}.Check(ctx))
	s.wantCalls(t, "start n1", "start n1")
}

func TestOneRunAtATime(t *testing.T) {
	s, ctx := newScripted(t), t.Context()
	must(t, s.up(t).Host("n1").Signal(ctx, cluster.Stop))
	if _, err := (Runtime{}).Up(ctx, cluster.Spec{System: s}); !errors.Is(err, errInUse) {
		t.Errorf("the second run got %v, want %v", err, errInUse)
	}
	must(t, healUntil(t, "a run in progress"))
	s.wantCalls(t, "pause n1")
}
