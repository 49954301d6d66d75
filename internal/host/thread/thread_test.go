//go:build linux

package thread

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestMain lets a test run this binary again with one processor: a goroutine that the main
// goroutine starts and waits for then runs on the main thread.
func TestMain(m *testing.M) {
	if os.Getenv("THREAD_TEST_MAIN") == "" {
		os.Exit(m.Run())
	}
	begun := make(chan int)
	go func() { begun <- unix.Gettid() }()
	if <-begun != unix.Getpid() {
		os.Exit(3)
	}
	err := Discard(func() error {
		if unix.Gettid() == unix.Getpid() {
			return errors.New("this is the main thread")
		}
		return nil
	})
	if err != nil {
		os.Exit(4)
	}
	os.Exit(0)
}

func TestDiscardSparesTheMainThread(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe")
	cmd.Env = append(os.Environ(), "THREAD_TEST_MAIN=1", "GOMAXPROCS=1")
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 4 {
		t.Fatal("Discard used the main thread")
	}
	if err != nil {
		t.Fatalf("the test did not start on the main thread: %v", err)
	}
}

// Changes to the thread end with it.
func TestDiscardLeavesNoTrace(t *testing.T) {
	var id int
	want := errors.New("the error of do")
	err := Discard(func() error {
		id = unix.Gettid()
		return want
	})
	if !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
	for deadline := time.Now().Add(time.Minute); unix.Tgkill(unix.Getpid(), id, 0) == nil; {
		if time.Now().After(deadline) {
			t.Fatal("the thread still exists")
		}
		time.Sleep(time.Millisecond)
	}
}
