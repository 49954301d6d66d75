package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// startNodeWithDisk starts one node whose disk supports faults. The returned function sends a
// command to the node.
func startNodeWithDisk(
	t *testing.T, cfg Config,
) (cluster.Cluster, cluster.Pod, cluster.Spec, func(string) string) {
	t.Helper()
	needPrograms(t, cfg)
	c, spec := startClusterWith(t, cfg, 1, func(spec *cluster.Spec) { spec.Disk = true })
	d := needCapability[cluster.Pod](t, cfg, c)
	_, err := d.DiskCounts(t.Context())
	mustOrSkip(t, err)
	awaitBoot(t, spec, "n1", 1)
	ask := startDriver(t, c)
	return c, d, spec, func(text string) string {
		t.Helper()
		return ask("send " + addrOf(c.Nodes()[0]) + " " + text)
	}
}

// testPower cuts the power: synced data must survive, other data must be lost.
func testPower(t *testing.T, cfg Config) {
	c, d, spec, send := startNodeWithDisk(t, cfg)
	for _, command := range []string{"sync kept a", "write lost b"} {
		if got := send(command); got != "written" {
			t.Fatalf("%s: got %q", command, got)
		}
	}
	lost, err := d.FailPower(t.Context(), wire.CrashArgs{})
	must(t, err)
	if lost.Killed != 1 || lost.Bytes != 1 || lost.Files != 1 || lost.Entries != 1 {
		t.Errorf("lost: got %+v, want one process, one byte, one file and its name", lost)
	}
	mustState(t, c.Host("n1"), cluster.Gone)
	if x := nextExit(t, c, "the power failed"); !x.Asked {
		t.Errorf("the power failed: got %+v, want it asked for", x)
	}
	must(t, c.Host("n1").Start(t.Context()))
	awaitBoot(t, spec, "n1", 2)
	for name, want := range map[string]string{"kept": "a", "lost": "no such file"} {
		if got := send("read " + name); !strings.Contains(got, want) {
			t.Errorf("read %s: got %q, want %q", name, got, want)
		}
	}
	powerResult := make(chan error, 1)
	go func() {
		var err error
		lost, err = d.FailPower(t.Context(), wire.CrashArgs{Torn: true, Patience: waitTimeout})
		powerResult <- err
	}()
	name, response := "", "written"
	for i := 0; response == "written"; i++ { // until a write is torn
		name = fmt.Sprint("long", i)
		response = send("write " + name + " " + strings.Repeat("x", 5000))
	}
	must(t, <-powerResult)
	if lost.Torn == 0 || lost.Torn%512 != 0 || lost.Torn >= 5000 {
		t.Errorf("torn after %d bytes of 5000, want the end of a sector", lost.Torn)
	}
	must(t, c.Host("n1").Start(t.Context()))
	awaitBoot(t, spec, "n1", 3)
	if got := send("read " + name); got != strings.Repeat("x", lost.Torn) {
		t.Errorf("%d bytes are left of the torn write, want %d", len(got), lost.Torn)
	}
}

// testDiskErrors makes a disk return errors and respond slowly.
func testDiskErrors(t *testing.T, cfg Config) {
	_, d, _, send := startNodeWithDisk(t, cfg)
	send("sync old a")
	for _, tc := range []struct {
		faults        wire.DiskFaults
		command, want string
	}{
		{wire.DiskFaults{Read: true}, "read old", "input/output error"},
		{wire.DiskFaults{Write: true}, "write old b", "input/output error"},
		{wire.DiskFaults{Sync: true}, "sync new b", "input/output error"},
		{wire.DiskFaults{Full: true}, "write newest b", "no space left"},
	} {
		before, err := d.BreakDisk(t.Context(), tc.faults)
		must(t, err)
		if got := send(tc.command); !strings.Contains(got, tc.want) {
			t.Errorf("%+v: %s: got %q, want %q", tc.faults, tc.command, got, tc.want)
		}
		after, err := d.BreakDisk(t.Context(), wire.DiskFaults{})
		must(t, err)
		if after.Errors == before.Errors {
			t.Errorf("%+v: no error was counted", tc.faults)
		}
		if got := send(tc.command); strings.Contains(got, "error") {
			t.Errorf("%+v, healed: %s: got %q", tc.faults, tc.command, got)
		}
	}
	const delay = 100 * time.Millisecond
	before, err := d.BreakDisk(t.Context(), wire.DiskFaults{SyncDelay: delay})
	must(t, err)
	begin := time.Now()
	send("sync new c")
	if took := time.Since(begin); took < delay {
		t.Errorf("a slow sync took %v", took)
	}
	after, err := d.DiskCounts(t.Context())
	must(t, err)
	if after.Delayed == before.Delayed {
		t.Error("no delay was counted")
	}
}

// testStalledDisk makes a node exit during disk faults. An exit must be attributed to the disk only
// if a call of that process has failed or hung.
func testStalledDisk(t *testing.T, cfg Config) {
	c, d, spec, send := startNodeWithDisk(t, cfg)
	for i, tc := range []struct {
		faults           wire.DiskFaults
		usesDisk, wasHit bool
	}{
		{wire.DiskFaults{SyncDelay: time.Second}, true, false},
		{wire.DiskFaults{SyncDelay: wire.Stall}, true, true},
		{wire.DiskFaults{Sync: true}, true, true},
		{wire.DiskFaults{Sync: true}, false, false},
	} {
		before, err := d.BreakDisk(t.Context(), tc.faults)
		must(t, err)
		if tc.usesDisk {
			send("stall file")
			eventually(t, "a sync meets the fault", func() error {
				now, err := d.DiskCounts(t.Context())
				if err == nil && now.Errors+now.Delayed == before.Errors+before.Delayed {
					return fmt.Errorf("the counts are %+v", now)
				}
				return err
			})
		}
		send("exit 2")
		if x := nextExit(t, c, "it exited"); x.BadDisk != tc.wasHit {
			t.Errorf("exit with %+v: got %+v", tc, x)
		}
		_, err = d.BreakDisk(t.Context(), wire.DiskFaults{})
		must(t, err)
		must(t, c.Host("n1").Start(t.Context()))
		awaitBoot(t, spec, "n1", i+2)
	}
}

// testDamagedDisk damages the files of a stopped node. A later exit must be attributed to the
// damage.
func testDamagedDisk(t *testing.T, cfg Config) {
	c, d, spec, send := startNodeWithDisk(t, cfg)
	h := c.Host("n1")
	if _, err := d.DamageDisk(t.Context(), "flip", 1); err == nil {
		t.Error("damage the disk of a running node: got no error")
	}
	must(t, h.Signal(t.Context(), cluster.Kill))
	nextExit(t, c, "killed")
	damage, err := d.DamageDisk(t.Context(), "truncate", 1)
	must(t, err)
	if damage.File != "boots" || damage.Offset != 0 {
		t.Errorf("damaged: got %+v, want the only file, which has one byte", damage)
	}
	restartedAt := time.Now()
	must(t, h.Start(t.Context()))
	eventually(t, "the count of its starts is lost", func() error {
		if l := lastLook(t, spec, "n1"); l.Boot != 1 || l.Wall < restartedAt.UnixNano() {
			return fmt.Errorf("boot %d, %v after the start", l.Boot, time.Unix(0, l.Wall).Sub(restartedAt))
		}
		return nil
	})
	send("exit 2")
	if x := nextExit(t, c, "it ended on a damaged disk"); !x.Asked || !x.BadDisk || x.Code != 2 {
		t.Errorf("it ended on a damaged disk: got %+v, want code 2 and BadDisk", x)
	}
	must(t, h.Signal(t.Context(), cluster.Kill))
	for range 2 { // idempotent
		must(t, d.RestoreDisk(t.Context()))
	}
	must(t, h.Start(t.Context()))
	awaitBoot(t, spec, "n1", 2)
}

// testReplacedDisk starts a node on an old copy of its files. Its log must show where that process
// starts.
func testReplacedDisk(t *testing.T, cfg Config) {
	c, d, spec, send := startNodeWithDisk(t, cfg)
	h, copier := c.Host("n1"), needCapability[cluster.Pod](t, cfg, c)
	send("write a old")
	files, err := copier.CopyDisk(t.Context())
	must(t, err)
	send("write a newer")
	if _, err := copier.ReplaceDisk(t.Context(), files); err == nil {
		t.Error("replace the files of a running node: got no error")
	}
	must(t, h.Signal(t.Context(), cluster.Kill))
	damage, err := copier.ReplaceDisk(t.Context(), files)
	must(t, err)
	if want := (wire.DamageResult{File: ".", Offset: 4, Size: 6}); damage != want {
		t.Errorf("got %+v, want %+v", damage, want)
	}
	must(t, h.Start(t.Context()))
	awaitBoot(t, spec, "n1", 2)
	if got := send("read a"); got != "old" {
		t.Errorf("on the old files it reads %q", got)
	}
	must(t, h.Signal(t.Context(), cluster.Kill))
	must(t, d.RestoreDisk(t.Context()))
	must(t, h.Start(t.Context()))
	eventually(t, "it has its own files again", func() error {
		if got := send("read a"); got != "newer" {
			return fmt.Errorf("it reads %q", got)
		}
		return nil
	})
	// A node may respond before it has written its first line.
	eventually(t, "its log shows where it ran on the old files", func() error {
		log := logText(t, spec, "n1")
		_, afterDamage, _ := strings.Cut(log, `"ev":"damaged"`)
		whileDamaged, afterRepair, _ := strings.Cut(afterDamage, `"ev":"repaired"`)
		if !strings.Contains(whileDamaged, `"testnode"`) || !strings.Contains(afterRepair, `"testnode"`) {
			return fmt.Errorf("it is:\n%s", log)
		}
		return nil
	})
}
