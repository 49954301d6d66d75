package agent

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
)

// logWriter plays a node that logs to files, in the process of the test.
type logWriter struct {
	*testing.T
	logs             *logFiles
	dir              string
	isDown, isShared bool
}

func newLogWriter(t *testing.T) *logWriter {
	t.Helper()
	w := &logWriter{T: t, dir: t.TempDir()}
	w.logs = &logFiles{backing: func() (string, bool) { return "", false },
		ends:     map[string]*logfile.Position{},
		isShared: func() bool { return w.isShared },
		living: func() ([]procfs.Stat, error) {
			if w.isDown {
				return nil, nil
			}
			return []procfs.Stat{{Process: wire.Process{PID: os.Getpid()}}}, nil
		}}
	t.Cleanup(func() { w.must(w.logs.close()) })
	return w
}

func (w *logWriter) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *logWriter) open(name, text string) *os.File {
	w.Helper()
	f, err := os.OpenFile(filepath.Join(w.dir, name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	w.must(err)
	w.Cleanup(func() { f.Close() })
	w.write(f, text)
	return f
}

func (w *logWriter) write(f *os.File, text string) {
	w.Helper()
	_, err := f.WriteString(text)
	w.must(err)
}

// expect reads the logs in dir, and compares their new text and the reasons for gaps with want.
func (w *logWriter) expect(what, want string) {
	w.Helper()
	w.logs.nextScan = time.Time{}
	res, err := w.logs.read(w.Context(), nil)
	w.must(err)
	w.logs.newAfter = time.Time{} // so that no file is old, however slow the machine is
	texts, _ := res.([]wire.LogText)
	got := ""
	for _, text := range texts {
		if strings.Contains(text.Path, w.dir) {
			got += string(text.Text) + text.Missed
		}
	}
	if got != want {
		w.Fatalf("%s: got %.200q, want %.200q", what, got, want)
	}
}

func TestEachLineOfAFileIsReadOnce(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, random := newLogWriter(t), rand.New(rand.NewPCG(seed, 0))
			f := w.open("app.log", "")
			w.expect("an empty file", "")
			for i := range 30 {
				line := fmt.Sprintf("%s %d\n", strings.Repeat("x", random.IntN(400)), i)
				rotated, step := fmt.Sprint("app.log.", i), random.IntN(6)
				switch step {
				case 0: // a rotation renames the file
					w.write(f, line)
					w.must(os.Rename(f.Name(), filepath.Join(w.dir, rotated)))
					w.must(f.Close())
					f = w.open("app.log", "")
					w.expect("the end of a renamed file", line)
				case 1: // a rotation copies and truncates it
					old, err := os.ReadFile(f.Name())
					w.must(err)
					duplicate := w.open(rotated, string(old))
					w.expect("a copy", "")
					w.must(duplicate.Close())
					w.must(f.Truncate(0))
				case 2: // the power fails, and a command writes to the file before the restart
					info, err := f.Stat()
					w.must(err)
					w.must(f.Truncate(info.Size() / 2))
					w.isDown = true
					w.expect("the rest after a power failure", "")
					w.write(f, "repaired\n")
					w.logs.skip()
					w.isDown = false
				case 3: // the file is deleted
					w.write(f, line)
					w.must(os.Remove(f.Name()))
					f = w.open("app.log", "")
					w.expect("the end of a deleted file", line)
				}
				line = fmt.Sprint(i, line)
				part := random.IntN(len(line))
				w.write(f, line[:part])
				w.expect(fmt.Sprint("a part of a line after step ", step), "")
				w.write(f, line[part:])
				w.expect(fmt.Sprint("a line after step ", step), line)
			}
		})
	}
}

func TestOnlyNewTextOfTheNodeIsRead(t *testing.T) {
	w := newLogWriter(t)
	w.must(os.WriteFile(filepath.Join(w.dir, "input.log"), []byte("only read\n"), 0o644))
	input, err := os.Open(filepath.Join(w.dir, "input.log"))
	w.must(err)
	defer input.Close()
	w.open("values", "not named like one\n")
	w.open("raft.log", "\x01panic: a value\n")
	wal := w.open("wal.log", "")
	w.expect("data", "")
	w.write(wal, "\x01panic: a value\n")
	w.expect("a binary file that was empty", "")

	f := w.open("app.log", "from the image\n")
	w.logs.newAfter = time.Now().Add(time.Hour)
	w.expect("an old file", "")
	w.write(f, "new\n")
	w.expect("its new line", "new\n")

	w.isShared = true
	w.write(f, "the directory is locked\n")
	w.expect("a second process", "")
	w.logs.skip()
	w.isShared = false
	w.write(f, strings.Repeat("x\n", logfile.MaxBytes))
	w.expect("a flood", "it grew too fast")
	w.write(f, "last words")
	w.isDown = true
	w.expect("an exit", "last words")
}

func TestAReplacedFileIsReadFromItsEnd(t *testing.T) {
	w := newLogWriter(t)
	f := w.open("app.log", "first\n")
	w.expect("the original", "first\n")
	for _, followed := range w.logs.files {
		if strings.Contains(followed.Path, w.dir) {
			followed.backingPath = f.Name()
		}
	}
	w.must(os.Remove(f.Name()))
	f = w.open("app.log", "from a backup\n")
	w.logs.skip()
	w.write(f, "second\n")
	w.expect("its replacement", "second\n")
	w.logs.skip()
	w.write(f, "a process that ended between two scans\n")
	w.logs.skip()
	w.expect("the process after it", "")
}

func TestPathOnDiskInAnyOrderOfMounts(t *testing.T) {
	mounts := []*mountinfo.Info{{Mountpoint: "/", FSType: "fuse.fuse-overlayfs"},
		{Mountpoint: "/data", FSType: "ext4"}, {Mountpoint: "/data", FSType: "fuse"},
		{Mountpoint: "/data/logs", FSType: "tmpfs"}}
	random := rand.New(rand.NewPCG(1, 0))
	for range 50 {
		random.Shuffle(len(mounts), func(i, j int) { mounts[i], mounts[j] = mounts[j], mounts[i] })
		for path, want := range map[string]string{"/data/db/LOG": "db/LOG", "/data/logs/a": "",
			"/database/LOG": ""} {
			if got, ok := pathOnDisk(mounts, path); ok != (want != "") || ok && got != want {
				t.Fatalf("%s: got %q, %v, want %q", path, got, ok, want)
			}
		}
	}
}
