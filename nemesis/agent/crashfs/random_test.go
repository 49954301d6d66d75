//go:build linux

package crashfs

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// thing is a file or a directory of the model.
type thing struct {
	dir, renamed bool
	text, synced string // current and synced contents of a file
}

// promises is a simple model of the disk. It knows what must exist after a crash, not everything
// that may. Paths are relative to the mount.
type promises struct {
	now map[string]*thing
	// certain maps the names that have not changed since the last sync to whether they exist.
	certain map[string]bool
	// written holds all contents that were ever synced.
	written map[string]bool
}

// changed records that p and everything below it may be lost or restored by a crash.
func (m *promises) changed(p string) {
	maps.DeleteFunc(m.certain, func(q string, _ bool) bool { return q == p || within(q, p) })
}

func within(p, dir string) bool { return strings.HasPrefix(p, dir+"/") }

// moved moves p and everything below it to q, or removes it if q is empty.
func (m *promises) moved(p, q string) {
	m.changed(p)
	m.changed(q)
	next := map[string]*thing{}
	for at, x := range m.now {
		switch {
		case at != p && !within(at, p):
			if q == "" || at != q && !within(at, q) {
				next[at] = x
			}
		case q != "":
			next[q+strings.TrimPrefix(at, p)] = x
		}
	}
	m.now = next
}

// sure records that p, the names in it, and its parent directories are synced. A sync does not
// promise the new name of a directory around it.
func (m *promises) sure(p string) {
	for q := path.Dir(p); q != "/"; q = path.Dir(q) {
		if m.now[q].renamed {
			return
		}
	}
	for _, name := range []string{"/a", "/b", "/c"} {
		if m.now[p].dir {
			m.certain[p+name] = m.now[p+name] != nil
		}
	}
	for ; p != "/" && p != "."; p = path.Dir(p) {
		m.certain[p] = true
	}
}

// step performs a random operation on the disk at dir and on the model. If the disk returns an
// error, the model does not change.
func (m *promises) step(rng *rand.Rand, dir, text string) string {
	randomPath := func() string {
		p := "/" + string("abc"[rng.IntN(3)])
		for m.now[p] != nil && m.now[p].dir && rng.IntN(3) > 0 && strings.Count(p, "/") < 3 {
			p += "/" + string("abc"[rng.IntN(3)])
		}
		return p
	}
	p, q := randomPath(), randomPath()
	x := m.now[p]
	switch rng.IntN(10) {
	case 0, 8:
		if os.Mkdir(dir+p, 0o755) == nil {
			m.changed(p)
			m.now[p] = &thing{dir: true}
			return "mkdir " + p
		}
	case 1, 2:
		if overwrite(dir+p, text) == nil {
			if x == nil {
				m.changed(p)
				x = &thing{}
				m.now[p] = x
			}
			x.text = text
			return "write " + p
		}
	case 3, 4:
		if x != nil && syncAt(dir+p) == nil {
			x.synced, m.written[x.text] = x.text, true
			m.sure(p)
			return "sync " + p
		}
	case 5, 6:
		if p != q && unix.Rename(dir+p, dir+q) == nil {
			if m.now[q] != nil && x.synced != x.text { // a file that replaces another may be written
				x.synced, m.written[x.text] = "", true
			}
			x.renamed = true
			m.moved(p, q)
			return "rename " + p + " " + q
		}
	case 7:
		if x != nil && os.RemoveAll(dir+p) == nil {
			m.moved(p, "")
			return "remove " + p
		}
	case 9:
		if syncAt(dir) == nil {
			return "sync /"
		}
	}
	return ""
}

// overwrite writes a text over one of the same length, and does not empty the file first: ext4 and
// XFS write emptied files without a sync.
func overwrite(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

func syncAt(path string) error {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return errors.Join(unix.Fsync(fd), unix.Close(fd))
}

// broken returns the promises that the contents of dir do not keep after a crash.
func (m *promises) broken(t *testing.T, dir string) (all []string) {
	left, texts := map[string]*thing{}, map[string]int{}
	do(t, filepath.WalkDir(dir, func(at string, e fs.DirEntry, err error) error {
		if err != nil || at == dir {
			return err
		}
		x := &thing{dir: e.IsDir()}
		if !x.dir {
			text, err := os.ReadFile(at)
			if err != nil {
				return err
			}
			x.text = string(text)
			texts[x.text]++
			if x.text != "" && !m.written[x.text] {
				all = append(all, fmt.Sprintf("%s holds %q, which was not synced", at, text))
			}
		}
		left[strings.TrimPrefix(at, dir)] = x
		return nil
	}))
	for p, is := range m.certain {
		if (left[p] != nil) != is {
			all = append(all, fmt.Sprintf("%s is there: %v, and synced was: %v", p, !is, is))
		}
	}
	for p, x := range m.now {
		if x.synced != "" && texts[x.synced] != 1 {
			all = append(all, fmt.Sprintf("%s was synced with %q: it is there %d times", p, x.synced,
				texts[x.synced]))
		}
	}
	for _, x := range left { // from here on
		x.synced = x.text
	}
	m.now, m.certain = left, map[string]bool{}
	return all
}

// After random operations a crash keeps all promises.
func TestRandomCrashes(t *testing.T) {
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 0))
		d, at := mounted(t)
		m := &promises{now: map[string]*thing{}, certain: map[string]bool{}, written: map[string]bool{}}
		for crash := range 3 {
			var did []string
			for i := range 10 + rng.IntN(30) {
				did = append(did, m.step(rng, at, fmt.Sprintf("%d.%02d", crash, i)))
			}
			fileSystem := []string{wire.XFS, wire.Btrfs}[rng.IntN(2)]
			do(t, d.FailAt(t.Context(), 0, Moment{FileSystem: fileSystem}))
			_, err := d.Recover()
			remount(t, d, at)
			if broken := m.broken(t, at); err != nil || len(broken) > 0 {
				did = slices.DeleteFunc(did, func(s string) bool { return s == "" })
				t.Fatalf("seed %d, crash %d: %v\n%s\nafter\n%s", seed, crash, err,
					strings.Join(broken, "\n"), strings.Join(did, "\n"))
			}
			if kept, err := os.ReadDir(d.undo.stashDir); err != nil || len(kept) > 0 {
				t.Errorf("seed %d: %d things are kept aside, %v", seed, len(kept), err)
			}
		}
		do(t, unix.Unmount(at, unix.MNT_DETACH))
	}
}
