package main

import (
	"syscall"
	"testing"
)

// The change of the user needs a container: .ci/installed compose tests it.
func TestCanOpen(t *testing.T) {
	for _, c := range []struct {
		name   string
		socket syscall.Stat_t
		want   bool
	}{
		{"a socket for the group docker", syscall.Stat_t{Gid: 999, Mode: 0o660}, true},
		{"a socket for root alone", syscall.Stat_t{Mode: 0o755}, false},
		{"the user's own socket", syscall.Stat_t{Uid: 1000, Mode: 0o600}, true},
		{"the socket of another user", syscall.Stat_t{Uid: 1001, Mode: 0o600}, false},
	} {
		if got := canOpen(1000, c.socket); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
