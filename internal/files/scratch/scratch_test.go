package scratch

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// TestMain lets the test binary be a program that makes a directory and is killed.
func TestMain(m *testing.M) {
	if os.Getenv("SCRATCH_TEST_CHILD") == "" {
		os.Exit(m.Run())
	}
	dir, remove, err := Dir("test")
	if err != nil {
		panic(err)
	}
	_, _ = os.Stdout.WriteString(dir + "\n")
	_, _ = io.Copy(io.Discard, os.Stdin) // until it is killed
	remove()
}

func TestWhatAKilledProgramLeftIsRemoved(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	start := func() (*exec.Cmd, string) {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), "SCRATCH_TEST_CHILD=1")
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := cmd.StdinPipe(); err != nil { // it waits for its end
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
		line, err := bufio.NewReader(out).ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		return cmd, line[:len(line)-1]
	}
	_, living := start()
	killed, left := start()
	_ = killed.Process.Kill()
	_ = killed.Wait()
	if got := Sweep(); len(got) != 0 {
		t.Errorf("at once: got %q, want none", got)
	}
	other := filepath.Join(tmp, prefix+"of-the-user")
	if err := os.Mkdir(other, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{living, left, other} {
		old := time.Now().Add(-time.Hour)
		if err := os.Chtimes(dir, old, old); err != nil {
			t.Fatal(err)
		}
	}
	if got := Sweep(); !slices.Equal(got, []string{left}) {
		t.Errorf("later: got %q, want %q", got, left)
	}
	for _, dir := range []string{living, other} {
		if _, err := os.Stat(dir); err != nil {
			t.Error(err)
		}
	}
}
