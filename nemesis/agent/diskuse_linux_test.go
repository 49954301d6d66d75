package agent

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
)

func TestDiskUseCountsOnlyData(t *testing.T) {
	dir, binary, text := t.TempDir(), make([]byte, 2*blockSize), []byte("started\n")
	_, err := rand.Read(binary[1:]) // so that the file system cannot compress it
	at := func(name string) string { return filepath.Join(dir, name) }
	for name, content := range map[string][]byte{
		"db/000003.log": binary, "snapshot": binary, crashfs.Hidden + "/undo": binary,
		"db/LOG": text, "logs/today": text, "sparse": nil,
	} {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(at(name)), 0o755),
			os.WriteFile(at(name), content, 0o644))
	}
	err = errors.Join(err, os.Truncate(at("sparse"), 1<<30), os.Link(at("snapshot"), at("same")),
		os.Symlink(dir, at("loop")))
	if err != nil {
		t.Fatal(err)
	}
	w := diskWalk{deadline: time.Now().Add(time.Hour), linked: map[[2]uint64]bool{}}
	if err := w.addDir(dir, false); err != nil || w.size != 4*blockSize {
		t.Errorf("got %d bytes, %v, want %d", w.size, err, 4*blockSize)
	}
	if w.entries = maxEntries; w.addDir(dir, false) == nil {
		t.Error("too many files: got no error")
	}
}
