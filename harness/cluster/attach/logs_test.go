//go:build unix

package attach

import (
	"context"
	"hash/maphash"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

func TestLogHasOnlyTheLinesOfTheRun(t *testing.T) {
	s := newScripted(t)
	j := s.up(t).journal
	log, err := pod.OpenLog(cluster.Spec{LogDir: s.Dir}, "n1")
	must(t, err)
	defer log.Close()
	stream := &logStream{log: log, seed: maphash.MakeSeed(), seenHashes: map[uint64]bool{}}
	for i, output := range []string{"panic\n", "panic\na\n", "panic\na\nb\npanic\n", "c"} {
		stream.isBacklog = i == 0
		stream.runCommand(t.Context(), j, []string{"printf", output})
	}
	if got, want := s.read("n1.log"), "a\nb\npanic\nc\n"; got != want {
		t.Errorf("got the log %q, want %q", got, want)
	}
}

func TestLogCommandIsRestartedAndMustWorkAtTheEnd(t *testing.T) {
	s := newScripted(t)
	s.Commands[attachspec.Log] = scriptCommand
	c := s.up(t)
	s.write(t, "log", "echo line of $1")
	s.await(t, "n2.log", "line of n2")
	must(t, c.Collect(t.Context(), ""))

	s.write(t, "log", "echo $1 >>attempts-$1; echo no route; exit 255")
	s.await(t, "attempts-n2", "n2\nn2\n")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	wantError(t, c.Collect(ended, ""), "no route")
}

func TestLogCommandThatFailsSlowlyDoesNotCountAsConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &logStream{lastErr: errNotStarted, lastDuration: 10 * time.Second, startedAt: time.Now()}
		ctx, cancel := context.WithTimeout(t.Context(), 11*time.Second)
		defer cancel()
		wantError(t, s.awaitConnection(ctx), "could not start")
		must(t, s.awaitConnection(t.Context()))
	})
}
