package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// burner uses processor time up to enough. If hangs is set, it does not respond.
type burner struct {
	cluster.Pod
	began  time.Time
	enough time.Duration
	hangs  bool
}

func (b burner) Usage(ctx context.Context) (wire.UsageResult, error) {
	if b.hangs {
		<-ctx.Done()
		return wire.UsageResult{}, ctx.Err()
	}
	return wire.UsageResult{CPU: max(min(time.Since(b.began), b.enough), 0)}, nil
}

// TestBusyNodeIsMeasuredForLonger checks that a busy node is measured again after the last
// operation, and that a node that hangs does not delay the others.
func TestBusyNodeIsMeasuredForLonger(t *testing.T) {
	for _, c := range []struct {
		what   string
		enough time.Duration
		rests  time.Duration
		notes  int
	}{
		{"it is idle", 0, firstIdleWait, 0},
		{"it had something to finish", 1200 * time.Millisecond, firstIdleWait + usageInterval, 0},
		{"it never ends", time.Hour, firstIdleWait + 5*usageInterval, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out bytes.Buffer
			r := &run{Test: &Test{Log: slog.New(slog.DiscardHandler)}, began: time.Now()}
			// n1 becomes busy after two seconds.
			hosts := map[sut.NodeID]cluster.Pod{"n1": burner{began: time.Now().Add(2 * time.Second),
				enough: c.enough}}
			g := &usageMeter{run: r, hosts: hosts, enc: json.NewEncoder(&out),
				recordWait: func(context.Context, string, sut.NodeID, nodeusage.Sample, nodeusage.Sample) {}}
			stop := g.start(t.Context())
			time.Sleep(3 * time.Second)
			stop()
			begin := time.Now()
			g.watchIdle(t.Context())
			if took := time.Since(begin); took != c.rests {
				t.Errorf("%s: it was watched for %v, want %v", c.what, took, c.rests)
			}
			all, err := nodeusage.Read(&out)
			if notes := nodeusage.Notes(all, 0); err != nil || len(notes) != c.notes {
				t.Errorf("%s: got the notes %q of %d samples, %v", c.what, notes, len(all), err)
			}
			hosts["n2"] = burner{hangs: true}
			now := g.measureAll(t.Context(), false)
			if len(now) != 1 {
				t.Errorf("%s: with one node hanging, %d were measured", c.what, len(now))
			}
		})
	}
}

// leaker opens a new file of 1 MiB every 700 ms.
type leaker struct {
	cluster.Pod
	began time.Time
}

func (l leaker) Usage(context.Context) (wire.UsageResult, error) {
	files := uint64(time.Since(l.began) / (700 * time.Millisecond))
	return wire.UsageResult{Memory: 1 << 20, Disk: new(files << 20), Descriptors: &files}, nil
}

func TestLeakIsWatchedForLongerThanTheRecoveryLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 30 * time.Second
		var out bytes.Buffer
		g := &usageMeter{run: &run{Test: &Test{RecoverLimit: limit}, began: time.Now()},
			hosts: map[sut.NodeID]cluster.Pod{"n1": leaker{began: time.Now()}}, enc: json.NewEncoder(&out)}
		stop := g.start(t.Context())
		time.Sleep(7200 * time.Millisecond) // no file is opened during firstIdleWait
		stop()
		g.watchIdle(t.Context())
		all, err := nodeusage.Read(&out)
		if leaks := nodeusage.Leaks(all, limit); err != nil || len(leaks) != 2 {
			t.Errorf("got %v, %v, want leaks of disk space and file descriptors", leaks, err)
		}
	})
}

// waiter uses little processor time and mostly waits for a processor.
type waiter struct {
	cluster.Pod
	began time.Time
}

func (w waiter) Usage(context.Context) (wire.UsageResult, error) {
	past := time.Since(w.began)
	return wire.UsageResult{CPU: past / 100, Waited: past * 3 / 4}, nil
}

func TestStarvedNodeIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &run{Test: &Test{Log: slog.New(slog.DiscardHandler)}, began: time.Now()}
		noted, got := make(chan string, 100), map[string]int{}
		hosts := map[sut.NodeID]cluster.Pod{
			"n1": waiter{began: time.Now()}, "n2": burner{began: time.Now(), enough: time.Hour},
		}
		g := &usageMeter{run: r, enc: json.NewEncoder(io.Discard), hosts: hosts,
			recordWait: func(_ context.Context, f string, id sut.NodeID, _, _ nodeusage.Sample) {
				noted <- string(id) + " " + f
			}}
		stop := g.start(t.Context())
		time.Sleep(3500 * time.Millisecond)
		stop()
		for range len(noted) {
			got[<-noted]++
		}
		if got["n1 starved"] != 3 || got["n2 busy"] != 3 || len(got) != 2 {
			t.Errorf("n1 waited for three seconds, n2 was busy: got %v", got)
		}
	})
}

func TestRaftcheckThatWakesUpLateIsStarved(t *testing.T) {
	for want, pauses := range map[bool][]time.Duration{
		false: {wakeInterval, 3 * wakeInterval / 2, wakeInterval, 2 * wakeInterval},
		true:  {wakeInterval, 3 * time.Second, wakeInterval},
	} {
		d, now := wakeDelays{}, time.Duration(0)
		for _, p := range pauses {
			now += p
			d.recordWakeUp(now)
		}
		if got := nodeusage.Starved(nodeusage.Sample{}, d.Sample); got != want {
			t.Errorf("pauses of %v: starved is %v, want %v", pauses, got, want)
		}
	}
}

func TestOnlyAStarvedBootIsNotBlamedOnTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for host, wantBlame := range map[cluster.Pod]bool{
			waiter{began: time.Now()}: false, burner{began: time.Now(), enough: time.Hour}: true,
			burner{}: true,
		} {
			w := newBootErrorWatch(&run{Test: &Test{BootLimit: time.Minute}, began: time.Now()})
			w.meter.hosts["n1"] = host
			for range time.Minute / usageInterval {
				time.Sleep(usageInterval)
				w.nodesAreBusy(t.Context())
			}
			err := w.unlessStarved(&BootError{})
			if _, blames := errors.AsType[*BootError](err); blames != wantBlame {
				t.Errorf("%T: got %v, want a BootError: %v", host, err, wantBlame)
			}
		}
	})
}
