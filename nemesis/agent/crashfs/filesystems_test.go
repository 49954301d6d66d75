//go:build linux

package crashfs

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// scenario is what a program does before a power failure, and what each file system has afterwards.
type scenario struct {
	name             string
	work             func(t *testing.T, at string)
	ext4, xfs, btrfs string
}

// want returns what is left, by file system.
func (s scenario) want() map[string]string {
	return map[string]string{wire.Ext4: s.ext4, wire.XFS: s.xfs, wire.Btrfs: s.btrfs}
}

// scenarios start with the durable files a ("old"), b ("new"), log ("log") and d/f ("f"), and the
// directory e.
var scenarios = []scenario{
	{"a rename, and the sync of another file that has changed", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/b", at+"/a"))
		put(t, at+"/log", 3, "more", true)
	}, "a=new d/ d/f=f e/ log=logmore", "a=new d/ d/f=f e/ log=logmore",
		"a=old b=new d/ d/f=f e/ log=logmore"},
	{"a rename, and the sync of an unchanged file", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/b", at+"/a"))
		do(t, syncPath(at+"/log"))
	}, "a=old b=new d/ d/f=f e/ log=log", "a=old b=new d/ d/f=f e/ log=log",
		"a=old b=new d/ d/f=f e/ log=log"},
	{"a rename, and the sync of that file", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/b", at+"/a"))
		do(t, syncPath(at+"/a"))
	}, "a=new d/ d/f=f e/ log=log", "a=new d/ d/f=f e/ log=log", "a=new d/ d/f=f e/ log=log"},
	{"a rename, and the fdatasync of that file", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/b", at+"/a"))
		dataSync(t, at+"/a", 0, "")
	}, "a=old b=new d/ d/f=f e/ log=log", "a=new d/ d/f=f e/ log=log", "a=new d/ d/f=f e/ log=log"},
	{"a rename, and the sync of its directory", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/b", at+"/a"))
		syncDir(t, at)
	}, "a=new d/ d/f=f e/ log=log", "a=new d/ d/f=f e/ log=log", "a=new d/ d/f=f e/ log=log"},
	{"two new files, and the sync of one", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "x", false)
		put(t, at+"/y", 0, "", false)
		do(t, syncPath(at+"/x"))
	}, "a=old b=new d/ d/f=f e/ log=log x=x y=", "a=old b=new d/ d/f=f e/ log=log x=x y=",
		"a=old b=new d/ d/f=f e/ log=log x=x"},
	{"a new directory, and the sync of one of its files", func(t *testing.T, at string) {
		do(t, os.Mkdir(at+"/n", 0o755))
		put(t, at+"/n/x", 0, "x", false)
		put(t, at+"/n/y", 0, "", false)
		do(t, syncPath(at+"/n/x"))
	}, "a=old b=new d/ d/f=f e/ log=log n/ n/x=x n/y=",
		"a=old b=new d/ d/f=f e/ log=log n/ n/x=x n/y=",
		"a=old b=new d/ d/f=f e/ log=log n/ n/x=x"},
	{"a rename of a synced file, and the sync of another one", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "next", true)
		do(t, os.Rename(at+"/x", at+"/a"))
		put(t, at+"/log", 3, "more", true)
	}, "a=next b=new d/ d/f=f e/ log=logmore", "a=next b=new d/ d/f=f e/ log=logmore",
		"a=next b=new d/ d/f=f e/ log=logmore"},
	{"a rename of a synced file, and the sync of an unchanged one", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "next", true)
		do(t, os.Rename(at+"/x", at+"/a"))
		do(t, syncPath(at+"/log"))
	}, "a=old b=new d/ d/f=f e/ log=log x=next", "a=old b=new d/ d/f=f e/ log=log x=next",
		"a=old b=new d/ d/f=f e/ log=log x=next"},
	{"a rename in a synced directory, and the sync of a file", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "x", true)
		syncDir(t, at)
		do(t, os.Rename(at+"/b", at+"/a"))
		put(t, at+"/log", 3, "more", true)
	}, "a=new d/ d/f=f e/ log=logmore x=x", "a=new d/ d/f=f e/ log=logmore x=x",
		"a=new d/ d/f=f e/ log=logmore x=x"},
	{"a synced file replaced, and the sync of another one", func(t *testing.T, at string) {
		put(t, at+"/a", 3, "er", true)
		do(t, os.Rename(at+"/b", at+"/a"))
		put(t, at+"/log", 3, "more", true)
	}, "a=new d/ d/f=f e/ log=logmore", "a=new d/ d/f=f e/ log=logmore",
		"a=older b=new d/ d/f=f e/ log=logmore"},
	{"a removal, and the sync of a file in another directory", func(t *testing.T, at string) {
		do(t, os.Remove(at+"/d/f"))
		put(t, at+"/log", 3, "more", true)
	}, "a=old b=new d/ e/ log=logmore", "a=old b=new d/ e/ log=logmore",
		"a=old b=new d/ d/f=f e/ log=logmore"},
	{"a chain of renames, and the sync of the last file", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/a", at+"/c"))
		do(t, os.Rename(at+"/b", at+"/a"))
		do(t, syncPath(at+"/a"))
	}, "a=new c=old d/ d/f=f e/ log=log", "a=new c=old d/ d/f=f e/ log=log",
		"a=new c=old d/ d/f=f e/ log=log"},
	{"a move to another directory, and the sync of the first one", func(t *testing.T, at string) {
		do(t, os.Rename(at+"/d/f", at+"/e/f"))
		syncDir(t, at+"/d")
	}, "a=old b=new d/ e/ e/f=f log=log", "a=old b=new d/ e/ e/f=f log=log",
		"a=old b=new d/ e/ e/f=f log=log"},
	{"an unsynced file replaces another, and the sync of a third", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "next", false)
		do(t, os.Rename(at+"/x", at+"/a"))
		put(t, at+"/log", 3, "more", true)
	}, "a=next b=new d/ d/f=f e/ log=logmore", "a= b=new d/ d/f=f e/ log=logmore",
		"a=old b=new d/ d/f=f e/ log=logmore"},
	{"an unsynced file replaces another", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "next", false)
		do(t, os.Rename(at+"/x", at+"/a"))
	}, "a=old b=new d/ d/f=f e/ log=log", "a=old b=new d/ d/f=f e/ log=log",
		"a=old b=new d/ d/f=f e/ log=log"},
	{"an unsynced file gets a new name, and the sync of another", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "next", false)
		do(t, os.Rename(at+"/x", at+"/y"))
		put(t, at+"/log", 3, "more", true)
	}, "a=old b=new d/ d/f=f e/ log=logmore y=", "a=old b=new d/ d/f=f e/ log=logmore y=",
		"a=old b=new d/ d/f=f e/ log=logmore"},
	{"a file is written anew, and the sync of another", func(t *testing.T, at string) {
		do(t, os.WriteFile(at+"/a", []byte("next"), 0o644))
		put(t, at+"/log", 3, "more", true)
	}, "a=next b=new d/ d/f=f e/ log=logmore", "a=next b=new d/ d/f=f e/ log=logmore",
		"a=old b=new d/ d/f=f e/ log=logmore"},
	{"a file is extended, and the sync of another", func(t *testing.T, at string) {
		put(t, at+"/a", 3, "er", false)
		put(t, at+"/log", 3, "more", true)
	}, "a=old\x00\x00 b=new d/ d/f=f e/ log=logmore", "a=old b=new d/ d/f=f e/ log=logmore",
		"a=old b=new d/ d/f=f e/ log=logmore"},
	{"a new file, and the sync of another", func(t *testing.T, at string) {
		put(t, at+"/x", 0, "x", false)
		put(t, at+"/log", 3, "more", true)
	}, "a=old b=new d/ d/f=f e/ log=logmore x=", "a=old b=new d/ d/f=f e/ log=logmore x=",
		"a=old b=new d/ d/f=f e/ log=logmore"},
}

// before creates the durable files of a scenario.
func before(t *testing.T, at string) {
	t.Helper()
	for _, dir := range []string{"/d", "/e"} {
		do(t, os.Mkdir(at+dir, 0o755))
	}
	for name, text := range map[string]string{"/a": "old", "/b": "new", "/log": "log", "/d/f": "f"} {
		put(t, at+name, 0, text, true)
	}
	for _, dir := range []string{"", "/d", "/e"} {
		syncDir(t, at+dir)
	}
}

// contents returns all files and directories below at as one line.
func contents(t *testing.T, at string) string {
	t.Helper()
	var all []string
	do(t, filepath.WalkDir(at, func(path string, e fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, at+"/")
		switch {
		case err != nil || path == at:
			return err
		case name == "lost+found":
			return fs.SkipDir
		case e.IsDir():
			all = append(all, name+"/")
			return nil
		}
		text, err := os.ReadFile(path)
		all = append(all, name+"="+string(text))
		return err
	}))
	return strings.Join(all, " ")
}

// TestFileSystems checks that a disk loses what the file system that it imitates loses.
func TestFileSystems(t *testing.T) {
	for _, s := range scenarios {
		for system, want := range s.want() {
			t.Run(system+"/"+s.name, func(t *testing.T) {
				d, at := mounted(t)
				for _, work := range []func(*testing.T, string){before, s.work} {
					work(t, at)
					do(t, d.FailAt(t.Context(), 0, Moment{FileSystem: system}))
					_, err := d.Recover()
					do(t, err)
					remount(t, d, at)
				}
				if got := contents(t, at); got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			})
		}
	}
}

// TestRealFileSystems checks the scenarios on real file systems in loop devices. Whatever a mounted
// file system has written when its image is copied is what a power failure would leave.
func TestRealFileSystems(t *testing.T) {
	if testing.Short() {
		t.Skip("makes some thirty file systems")
	}
	for system, how := range map[string]struct{ force, size, mount string }{
		// Without dioread_lock, a commit does not wait for the data that a rename has begun to write,
		// and the file now and then has zeros. A disk does not imitate that race.
		wire.Ext4:  {"-F", "64M", "loop,commit=300,dioread_lock"},
		wire.XFS:   {"-f", "320M", "loop,nouuid"}, // mkfs.xfs makes none that are smaller
		wire.Btrfs: {"-f", "128M", "loop,commit=300"},
	} {
		t.Run(system, func(t *testing.T) {
			if _, err := exec.LookPath("mkfs." + system); err != nil || os.Geteuid() != 0 {
				t.Skipf("needs root and mkfs.%s: %v", system, err)
			}
			for _, s := range scenarios {
				dir := t.TempDir()
				image, at := dir+"/image", dir+"/at"
				do(t, os.Mkdir(at, 0o755))
				run(t, "truncate", "--size", how.size, image)
				run(t, "mkfs."+system, "-q", how.force, image)
				mount := func(image string) {
					if out, err := exec.Command("mount", "-o", how.mount, image, at).CombinedOutput(); err != nil {
						t.Skipf("cannot mount a file system: %v\n%s", err, out)
					}
				}
				unmount := func() error { return unix.Unmount(at, 0) }
				mount(image)
				t.Cleanup(func() { _ = unmount() }) // after a failure
				before(t, at)
				root, err := os.Open(at)
				do(t, err)
				do(t, errors.Join(unix.Syncfs(int(root.Fd())), root.Close()))
				s.work(t, at)
				run(t, "cp", "--sparse=always", image, image+"2")
				do(t, unmount())
				mount(image + "2")
				if got, want := contents(t, at), s.want()[system]; got != want {
					t.Errorf("%s: got %q, want %q", s.name, got, want)
				}
				do(t, unmount())
				do(t, errors.Join(os.Remove(image), os.Remove(image+"2")))
			}
		})
	}
}

func run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
}
