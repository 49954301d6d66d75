//go:build linux

// Package thread runs functions on disposable OS threads. Entering a namespace or a control group,
// or dropping a capability, changes only the calling thread and cannot be undone. The Go runtime
// must therefore never reuse that thread for other goroutines.
package thread

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"

	"golang.org/x/sys/unix"
)

// Discard calls do on a thread that ends afterwards, and returns do's error.
//
// It never uses the main thread. That thread cannot end before the process does, and the kernel
// treats it as the whole process: /proc/PID/ns shows its namespaces, and its control group is
// charged for all memory of the process and may kill the process when memory runs out.
//
// Discard returns when the thread has ended, so that whatever only that thread held, such as a
// traced process, is released. If do panics, Discard panics on the caller's goroutine, where the
// panic can be recovered.
func Discard(do func() error) error {
	var (
		err      error
		panicked any
		tid      int
		done     sync.WaitGroup
	)
	done.Go(func() {
		defer func() {
			if p := recover(); p != nil {
				panicked = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
		}()
		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() {
			defer runtime.UnlockOSThread()
			err = Discard(do) // runs on another thread, since this one is locked
			return
		}
		tid = unix.Gettid()
		err = do() // and never unlocked: the thread ends with its goroutine
	})
	done.Wait()
	// Signal 0 only checks that the thread still exists.
	for tid != 0 && unix.Tgkill(unix.Getpid(), tid, 0) == nil {
		wait := unix.NsecToTimespec(20_000)
		_ = unix.Nanosleep(&wait, nil) // a signal may end it early
	}
	if panicked != nil {
		panic(panicked)
	}
	return err
}

// Enter moves a thread of [Discard] into namespaces of a process, which are named as in
// /proc/PID/ns. "mnt" must be the last, since it changes /proc.
func Enter(pid int, namespaces ...string) error {
	// A thread that shares its root with others cannot enter a mount namespace.
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return fmt.Errorf("unshare the root directory: %w", err)
	}
	for _, name := range namespaces {
		path := fmt.Sprintf("/proc/%d/ns/%s", pid, name)
		fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("open %s: %w", path, err)
		}
		err = unix.Setns(fd, 0)
		_ = unix.Close(fd)
		if err != nil {
			return fmt.Errorf("enter %s: %w", path, err)
		}
	}
	return nil
}
