package sut

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestLocalErrorsAreOwn(t *testing.T) {
	dial := func(why syscall.Errno) error {
		return Failed(&net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("socket", why)})
	}
	var nothing any = func() {}
	_, marshalling := json.Marshal(nothing) //nolint:staticcheck // SA1026: it must fail
	for _, c := range []struct {
		name string
		err  error
		want bool
	}{
		{"too many open files", dial(syscall.EMFILE), true},
		{"too many open files on the machine", dial(syscall.ENFILE), true},
		{"no memory", dial(syscall.ENOMEM), true},
		{"no buffer space", dial(syscall.ENOBUFS), true},
		{"no port left", dial(syscall.EADDRNOTAVAIL), true},
		{"we gave up", fmt.Errorf("get: %w", context.Canceled), true},
		{"a value that cannot be encoded", marshalling, true},
		{"marked", fmt.Errorf("put: %w", Own(errors.New("no interpreter"))), true},
		{"connection refused", dial(syscall.ECONNREFUSED), false},
		{"host unreachable", dial(syscall.EHOSTUNREACH), false},
		{"the connection was reset", dial(syscall.ECONNRESET), false},
		{"the node was silent", context.DeadlineExceeded, false},
		{"none", nil, false},
	} {
		if got := IsOwn(c.err); got != c.want {
			t.Errorf("%s: %v is ours: got %v, want %v", c.name, c.err, got, c.want)
		}
	}
	if err := Failed(Hopeless(errors.New("x"))); !IsOwn(err) || !IsHopeless(err) || !Definite(err) {
		t.Errorf("%v: want all three", err)
	}
}
