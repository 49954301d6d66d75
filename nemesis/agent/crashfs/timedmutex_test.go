//go:build linux

package crashfs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Work on a change counts while it lasts, and so do calls that follow each other closely. The
// delay of a fault does not.
func TestBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := opened(t)
		wantBusy := func(when string, want time.Duration) {
			t.Helper()
			if got := d.Counts().Busy; got != want {
				t.Errorf("%s: got %v, want %v", when, got, want)
			}
		}
		sync := func() {
			if e := d.sync(t.Context(), 0, true, false); e != 0 {
				t.Fatal(e)
			}
		}
		d.Set(wire.DiskFaults{SyncDelay: time.Minute})
		sync()
		sync()
		wantBusy("after slow syncs", 0)
		d.Set(wire.DiskFaults{})
		time.Sleep(maxBusyGap)
		sync()
		wantBusy("after a short pause", maxBusyGap)
		time.Sleep(time.Hour)
		d.mu.Lock()
		time.Sleep(time.Second)
		wantBusy("during a long change", maxBusyGap+time.Second)
		d.mu.Unlock()
		time.Sleep(time.Hour)
		wantBusy("after it", maxBusyGap+time.Second)
	})
}
