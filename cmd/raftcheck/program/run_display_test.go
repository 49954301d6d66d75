package program

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/run"
)

// progressOf reports the progress of a run of 30 s that lasts 6 s longer, ten times a second.
func progressOf(l *runDisplay) {
	for at := time.Duration(0); at <= 38*time.Second; at += 100 * time.Millisecond {
		p := harness.Progress{Phase: "work", At: at, Ok: int64(at / time.Millisecond), Leader: "n1",
			Term: 2}
		if at > 36*time.Second {
			p.Phase = "final"
		}
		if at > 15*time.Second && at < 25*time.Second || at > 28*time.Second && at < 31*time.Second {
			p.Broken = []string{"kill n3"}
		}
		l.progress(p)
	}
}

func TestLogProgressEveryTenSeconds(t *testing.T) {
	var out bytes.Buffer
	progressOf(newRunDisplay(&out, false, 30*time.Second))
	want := `10s of 30s  1000 ok/s  n1 leads term 2  no fault
20s of 30s  1000 ok/s  n1 leads term 2  fault: kill n3 for 5s
30s of 30s  1000 ok/s  n1 leads term 2  fault: kill n3 for 2s
`
	if got := out.String(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestASilentPhaseSaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		l := newRunDisplay(&out, false, time.Second)
		l.watch()(run.Event{Activity: "waiting for n1 to serve"})
		time.Sleep(40 * time.Second)
		l.stop()
		time.Sleep(time.Minute)
		want := "waiting for n1 to serve (15s so far)\nwaiting for n1 to serve (30s so far)\n"
		if got := out.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestProgressOmitsUnreportedLeader(t *testing.T) {
	l := newRunDisplay(&bytes.Buffer{}, false, 30*time.Second)
	got := l.line(harness.Progress{Phase: "work", At: time.Second, Ok: 7, Leaderless: true})
	if want := "1s of 30s  7 ok/s  no fault"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestATerminalHasOneLineOfProgress(t *testing.T) {
	var out bytes.Buffer
	l := newRunDisplay(&out, false, 30*time.Second)
	l.isTerminal = true
	l.setActivity("running the workload")
	progressOf(l)
	l.say("judging")
	lines := strings.Split(out.String(), "\n")
	if len(lines) != 2 || !strings.HasSuffix(lines[0], "\r\x1b[Kjudging") {
		t.Errorf("%d lines, want one, which \"judging\" replaces; the first ends %q", len(lines)-1,
			lines[0][max(0, len(lines[0])-80):])
	}
	seen := map[string]bool{}
	for shown := range strings.SplitSeq(lines[0], "\r\x1b[K") {
		stage, _, _ := strings.Cut(shown, "  ")
		seen[stage] = true
	}
	for _, stage := range []string{"[##########----------] 15s of 30s",
		"6s over the time limit, running the workload", "final reads"} {
		if !seen[stage] {
			t.Errorf("it never says %q", stage)
		}
	}
}

func TestALongWaitIsShownWithinTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRunDisplay(&bytes.Buffer{}, false, 30*time.Second)
		l.setActivity("waiting up to 2m for n1")
		for _, want := range []string{"9s of 30s", "waiting up to 2m for n1 (5s so far)"} {
			if got := l.stage(harness.Progress{Phase: "work", At: 9 * time.Second}); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			time.Sleep(5 * time.Second)
		}
	})
}
