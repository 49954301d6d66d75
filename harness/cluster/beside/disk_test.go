package beside

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestDiskFaultsEndSeparately repairs damaged files on a disk that still returns errors.
func TestDiskFaultsEndSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b diskFaultState
		later := time.Now().Add(time.Minute)
		if b.explainsExit(later) {
			t.Error("a healthy disk explains an exit")
		}
		b.recordFault(&b.broken, true)
		b.recordFault(&b.damaged, true)
		b.recordFault(&b.damaged, false)
		if !b.explainsExit(later) {
			t.Error("a disk that still returns errors does not explain an exit after its files are repaired")
		}
		b.recordFault(&b.broken, false)
		if b.explainsExit(later) || !b.explainsExit(time.Now()) {
			t.Error("a healed disk must explain an exit only for a short time")
		}
	})
}
