//go:build unix

package compare

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/internal/testkit/browsertest"
)

func TestTheCopyButtonInABrowser(t *testing.T) {
	b := browsertest.Start(t)
	s := simulationOf(always(showing(), showing()))
	s.opts.Budget = time.Second / 2
	file := filepath.Join(t.TempDir(), "index.html")
	b.Must(os.WriteFile(file, []byte(htmlOf(t, s.gate(t).page())), 0o600))
	b.Open("file://"+file, 1280, false)
	var want string
	b.Eval(`document.querySelector(".command").textContent`, &want)
	if got := b.CopyCommand(); got != want || !strings.Contains(got, "--budget") {
		t.Errorf("the clipboard has %q, want %q with a budget", got, want)
	}
	for _, c := range b.TakeErrors() {
		t.Error(c)
	}
}
