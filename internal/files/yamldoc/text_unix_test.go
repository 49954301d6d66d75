//go:build unix

package yamldoc

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestPipes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := ReadText(path)
	if err == nil || !strings.Contains(err.Error(), "a pipe, and no program writes to it") {
		t.Errorf("a pipe without a writer: got %v", err)
	}

	r, w, err := os.Pipe() // as <(command) of a shell
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	go func() {
		fmt.Fprint(w, "a: ")
		fmt.Fprint(w, "1")
		w.Close()
	}()
	if got, err := ReadText(fmt.Sprintf("/dev/fd/%d", r.Fd())); err != nil || got != "a: 1" {
		t.Errorf("a pipe: got %q, %v", got, err)
	}
}
