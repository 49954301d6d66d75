//go:build amd64 || arm64

package clock

import (
	"fmt"
	"os"
	"testing"
	"time"
)

// TestMain lets the test binary run as a process whose clocks are skewed.
func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "clock":
		if err := clockRole(os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	case "leaf":
		time.Sleep(time.Hour) // the runtime would report select {} as a deadlock
	default:
		os.Exit(m.Run())
	}
}

// until calls ok until it returns true.
func until(t testing.TB, what string, ok func() (bool, error)) {
	t.Helper()
	for begin := time.Now(); ; time.Sleep(time.Millisecond) {
		done, err := ok()
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if done {
			return
		}
		if time.Since(begin) > 30*time.Second {
			t.Fatalf("%s: did not happen within 30 s", what)
		}
	}
}
