//go:build unix

package attach

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// leaveFault makes a run that cannot start n1 again, and then repairs that command. It returns the
// path of the journal.
func leaveFault(t *testing.T, s scripted) string {
	t.Helper()
	s.write(t, "start", "exit 1")
	c, ctx := s.up(t), t.Context()
	must(t, c.Host("n1").Cut(ctx, []sut.NodeID{"n2"}), c.Host("n1").Signal(ctx, cluster.Kill))
	e, ok := errors.AsType[*attachspec.UnhealedError](c.Down(ctx))
	if !ok || len(e.Commands) != 1 || !strings.Contains(e.Commands[0], "start n1") {
		t.Fatalf("got %v, want only the command that starts n1", e)
	}
	s.write(t, "start", "")
	s.write(t, "calls", "")
	return e.Journal
}

func TestUnhealedFaultBlocksRunsUntilCleanup(t *testing.T) {
	s := newScripted(t)
	leaveFault(t, s)
	s.Nodes[0].Endpoint = "another-name.invalid:1"
	_, err := Runtime{}.Up(t.Context(), cluster.Spec{System: s})
	wantError(t, err, leftByEarlierRun)
	s.wantCalls(t)
	err = Heal(t.Context(), func(string) {})
	must(t, err)
	s.up(t)
	s.wantCalls(t, "start n1")
}

func TestCleanupRefusesJournalThatOthersCanWrite(t *testing.T) {
	s := newScripted(t)
	must(t, os.Chmod(leaveFault(t, s), 0o666))
	err := Heal(t.Context(), func(string) {})
	wantError(t, err, "another user")
	s.wantCalls(t)
}

func TestDamagedJournalBlocksRuns(t *testing.T) {
	path := leaveFault(t, newScripted(t))
	for _, text := range []string{"", "{", `{"version":2}`, `{"version":1,"undos":[{}]}`} {
		must(t, os.WriteFile(path, []byte(text), 0o600))
		wantError(t, Runtime{}.Check(t.Context()), path)
	}
}

// releasedJournal has the format that 1ddec42 writes. Its argument is a directory.
const releasedJournal = `{"version":1,"system":"scripted","own_data":"","dir":%q,"timeout_ns":60000000000,
"undos":[{"action":"start","node":"n1","command":["sh","-c","echo released >>calls"]}],"processes":[]}`

func TestCleanupHealsWhatAReleaseLeft(t *testing.T) {
	s := newScripted(t)
	must(t, os.WriteFile(leaveFault(t, s), fmt.Appendf(nil, releasedJournal, s.Dir), 0o600))
	err := Heal(t.Context(), func(string) {})
	must(t, err)
	s.wantCalls(t, "released")
}

func TestCleanupWaitsForTheCommandOfAKilledRun(t *testing.T) {
	if dir := os.Getenv("KILLED_RUN_DIR"); dir != "" {
		t.Fatal("not killed:", scriptedIn(dir).up(t).Host("n1").Signal(t.Context(), cluster.Stop))
	}
	s := newScripted(t)
	s.write(t, "pause", `await() { for i in $(seq 1000); do "$@" && break; sleep 0.05; done; }
		await grep -qs "pid\": $$," "$XDG_STATE_HOME"/raftcheck/undo-*.json
		kill -9 $PPID
		await test -f proceed
		echo paused >>calls`)
	run := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	run.Env = append(os.Environ(), "KILLED_RUN_DIR="+s.Dir)
	wantError(t, run.Run(), "killed")

	short, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	err := Heal(short, func(string) {})
	wantError(t, err, "interrupted")
	s.write(t, "proceed", "")
	wantError(t, healUntil(t, "unknown outcome"), "interrupted") // nobody saw the exit code
	s.wantCalls(t, "pause n1", "paused", "resume n1")
	endWaitForLateFaults(t)
	err = Heal(t.Context(), func(string) {})
	must(t, err, Runtime{}.Check(t.Context()))
}

// healUntil calls [Heal], and interrupts it when a message contains text.
func healUntil(t *testing.T, text string) error {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := Heal(ctx, func(note string) {
		if strings.Contains(note, text) {
			cancel()
		}
	})
	if ctx.Err() == nil {
		t.Errorf("no message contained %q", text)
	}
	return err
}

// endWaitForLateFaults changes the journals as if hours had passed.
func endWaitForLateFaults(t *testing.T) {
	t.Helper()
	must(t, forEachJournal(func(path string) error {
		j, err := openJournal(t.Context(), path)
		must(t, err)
		u := j.Undos[0]
		u.MayArriveUntil = u.MayArriveUntil.Add(-2 * time.Hour)
		return errors.Join(j.put(u), j.close())
	}))
}

func TestCleanupOutwaitsAFaultThatMayStillArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newScripted(t), t.Context()
		s.write(t, "pause", "exit 255") // as ssh does when it loses its connection
		s.write(t, "resume", ": >state")
		c := s.up(t)
		wantError(t, c.Host("n1").Signal(ctx, cluster.Stop), "255")
		wantError(t, c.Down(ctx), "may still have faults")
		time.AfterFunc(s.Timeout-time.Second, func() { s.write(t, "state", "paused") })
		j, err := openJournal(ctx, c.journal.path)
		must(t, err)
		must(t, j.healAbandoned(ctx, func(string) {}), j.close(), Runtime{}.Check(ctx))
		time.Sleep(s.Timeout)
		if state := s.read("state"); state != "" {
			t.Errorf("the node is %s", state)
		}
	})
}

func TestCleanupTakesOverFromARunThatIsStillHealing(t *testing.T) {
	s, ctx := newScripted(t), t.Context()
	c := s.up(t)
	must(t, c.Host("n1").Signal(ctx, cluster.Stop))
	must(t, Heal(ctx, func(note string) {
		if strings.Contains(note, "a run in progress") {
			must(t, c.journal.close()) // as if the run were killed now
		}
	}))
	s.wantCalls(t, "pause n1", "resume n1")
}

func TestReusedPIDIsNotTakenForACommand(t *testing.T) {
	earlier := &runningCommand{PID: os.Getpid(), Started: time.Now().Add(-24 * time.Hour)}
	if earlier.isAlive() {
		t.Error("this process counts as a command that started a day ago")
	}
}
