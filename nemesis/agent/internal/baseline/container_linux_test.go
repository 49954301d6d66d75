package baseline

import (
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestKindsOfMounts(t *testing.T) {
	for _, c := range []struct {
		mount                  mountinfo.Info
		canChange, isTemporary bool
	}{
		{mountinfo.Info{Mountpoint: "/", Root: "/", FSType: "overlay", Options: "rw"}, true, false},
		{mountinfo.Info{Mountpoint: "/", Root: "/", FSType: "overlay", Options: "ro"}, false, false},
		{mountinfo.Info{Mountpoint: "/tmp", Root: "/", FSType: "tmpfs"}, true, true},
		{mountinfo.Info{Mountpoint: "/process", Root: "/v", FSType: "ext4", Options: "ro"}, true, false},
		{mountinfo.Info{Mountpoint: "/proc", Root: "/", FSType: "proc"}, false, false},
		// The engine keeps its volumes in memory, and a restart must not lose the data.
		{mountinfo.Info{Mountpoint: "/data", Root: "/volumes/n1/_data", FSType: "tmpfs"}, true, false},
	} {
		if canChange(&c.mount) != c.canChange || isTemporary(&c.mount) != c.isTemporary {
			t.Errorf("%+v: got %v and %v", c, canChange(&c.mount), isTemporary(&c.mount))
		}
	}
}
