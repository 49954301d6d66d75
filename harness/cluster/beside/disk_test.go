package beside

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestDiskFaultsEndSeparately repairs damaged files on a disk that still returns errors.
func TestDiskFaultsEndSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b diskExcuse
		later := time.Now().Add(time.Minute)
		if b.excuses(later) {
			t.Error("a healthy disk explains an exit")
		}
		b.set(&b.broken, true)
		b.set(&b.damaged, true)
		b.set(&b.damaged, false)
		if !b.excuses(later) {
			t.Error("a disk that still returns errors does not explain an exit after its files are repaired")
		}
		b.set(&b.broken, false)
		if b.excuses(later) || !b.excuses(time.Now()) {
			t.Error("a healed disk must explain an exit only for a short time")
		}
	})
}
