//go:build linux

package crashfs

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// tearAt512 tears every write of more than a sector after its first 512 bytes.
func tearAt512(_ int64, size int) int { return 512 * min(size/513, 1) }

// recorded returns a mounted disk whose recorder has time for every capture.
func recorded(t *testing.T, o crashstate.Options) (*Recorder, string) {
	t.Helper()
	d, at := opened(t), t.TempDir()
	r := d.RecordStates(o, tearAt512)
	r.timeSpent = -time.Hour
	remount(t, d, at)
	return r, at
}

// contentsOf returns the contents of all files below dir, and "/" for each directory.
func contentsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	do(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == Hidden:
			return fs.SkipDir
		case e.IsDir():
			all[name] = "/"
			return nil
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		all[name] = string(text)
		return err
	}))
	return all
}

// unpacked returns the contents of files after a round trip through an archive.
func unpacked(t *testing.T, files []entry) map[string]string {
	t.Helper()
	packed, err := pack(files)
	do(t, err)
	files, err = unpack(packed)
	do(t, err)
	dir := t.TempDir()
	for _, e := range files {
		do(t, e.addTo(dir))
	}
	return contentsOf(t, dir)
}

// changeFile changes a file in one of the ways that the random steps of [promises] lack.
func changeFile(rng *rand.Rand, dir string) {
	path := dir + "/" + string("abc"[rng.IntN(3)])
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close()
	switch offset := rng.Int64N(3 * blockSize); rng.IntN(6) {
	case 0:
		_ = f.Truncate(offset * rng.Int64N(2))
	case 1:
		_ = unix.Fallocate(int(f.Fd()), 0, 0, offset+1)
	case 2:
		_ = os.Link(path, dir+"/"+string("abc"[rng.IntN(3)]))
	default:
		_, _ = f.WriteAt(bytes.Repeat([]byte{byte(1 + rng.IntN(255))}, 1+rng.IntN(2*blockSize)), offset)
	}
}

func TestACapturedStateIsWhatTheCrashLeaves(t *testing.T) {
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 0))
		r, at := recorded(t, crashstate.Options{Power: true, Seed: seed})
		d := r.disk
		for crash := range 4 {
			m := &promises{certain: map[string]bool{}, written: map[string]bool{}}
			for i := range 10 + rng.IntN(30) {
				m.now = map[string]*thing{} // only its steps are needed, not its promises
				for name, text := range contentsOf(t, d.dir) {
					m.now["/"+name] = &thing{dir: text == "/"}
				}
				m.step(rng, at, fmt.Sprintf("%d.%02d", crash, i))
				changeFile(rng, at)
			}
			before, fileSystem := contentsOf(t, d.dir), wire.FileSystems()[rng.IntN(3)]
			d.mu.Lock()
			killed, _ := r.capture(&crashPoint{}, "")
			lost, ok := r.capture(&crashPoint{}, fileSystem)
			d.mu.Unlock()
			if !ok {
				t.Fatalf("seed %d: %v", seed, r.captureErr)
			}
			do(t, d.FailAt(t.Context(), 0, Moment{FileSystem: fileSystem}))
			_, err := d.Recover()
			do(t, err)
			remount(t, d, at)
			if diff := cmp.Diff(unpacked(t, killed.files), before) +
				cmp.Diff(unpacked(t, lost.files), contentsOf(t, d.dir)); diff != "" {
				t.Fatalf("seed %d, crash %d on %s (-captured +real):\n%.2000s", seed, crash, fileSystem, diff)
			}
		}
		do(t, unix.Unmount(at, unix.MNT_DETACH))
	}
}

// loadAll loads all states, and describes each by its crash and the sizes of its files.
func loadAll(t *testing.T, r *Recorder) (all []string) {
	t.Helper()
	for {
		loaded, err := r.Load(crashstate.Next)
		if do(t, err); !loaded.Found {
			slices.Sort(all)
			return slices.Compact(all)
		}
		sizes := map[string]int{}
		for name, text := range contentsOf(t, r.disk.dir) {
			sizes[name] = len(text)
		}
		delete(sizes, ".")
		all = append(all, fmt.Sprint(loaded.State.Crash, " ", loaded.State.Call, " ", sizes))
	}
}

func TestEachCallLeavesTheStatesOfItsCrashes(t *testing.T) {
	kills := []string{"kill create a map[a:0]", "kill sync a map[a:1000]", "kill write a map[a:1000]"}
	for _, c := range []struct {
		power bool
		want  []string
	}{
		{false, kills},
		{true, append(kills, "power create a map[]", "power write a map[]", "torn write a map[a:512]")},
	} {
		r, at := recorded(t, crashstate.Options{Power: c.power})
		put(t, at+"/a", 0, strings.Repeat("x", 1000), true)
		if diff := cmp.Diff(loadAll(t, r), c.want); diff != "" {
			t.Errorf("with power failures: %v (-got +want):\n%s", c.power, diff)
		}
	}
}

func TestNoStateComesFromADiskThatAFaultHasDamaged(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, *Disk, string){
		"a flipped bit": func(t *testing.T, d *Disk, _ string) {
			_, err := d.Damage(Flip, 1)
			do(t, err)
		},
		"ignored syncs": func(_ *testing.T, d *Disk, _ string) {
			d.Set(wire.DiskFaults{IgnoresSync: true})
		},
		"a failed sync": func(t *testing.T, d *Disk, at string) {
			d.Set(wire.DiskFaults{Sync: true})
			put(t, at+"/a", 0, "lost", false)
			if err := syncPath(at + "/a"); !errors.Is(err, unix.EIO) {
				t.Fatalf("sync: %v", err)
			}
			d.Set(wire.DiskFaults{})
		},
	} {
		r, at := recorded(t, crashstate.Options{Power: true})
		put(t, at+"/a", 0, "data", true)
		damage(t, r.disk, at)
		put(t, at+"/later", 0, "data", true)
		do(t, r.disk.Restore())
		if got := fmt.Sprint(loadAll(t, r)); strings.Contains(got, "later") {
			t.Errorf("after %s: got %s", name, got)
		}
	}
}

func TestAKillLeavesNoKnownStateOfAMappedFile(t *testing.T) {
	r, at := recorded(t, crashstate.Options{Power: true})
	put(t, at+"/a", 0, "data", true)
	r.hasMappedFiles.Store(true)
	put(t, at+"/a", 0, "more", true)
	got := fmt.Sprint(loadAll(t, r))
	if strings.Contains(got, "kill") || !strings.Contains(got, "power sync a") {
		t.Errorf("got %s, want only the states of power failures", got)
	}
}

func TestCapturesShareTheirBytesAndSkipPreallocatedSpace(t *testing.T) {
	const written = 1 << 20
	r, at := recorded(t, crashstate.Options{Power: true})
	put(t, at+"/log", 0, strings.Repeat("x", written), true)
	do(t, os.Truncate(at+"/log", 8<<30))
	for _, name := range []string{"one", "two", "three", "four"} {
		put(t, at+"/"+name, 0, "data", true)
	}
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	if r.captureErr != nil || r.keptBytes < written || r.keptBytes > written+100 {
		t.Errorf("%d bytes are kept, want about %d; error %v", r.keptBytes, written, r.captureErr)
	}
}

func TestCrashesDuringARecoveryGiveFurtherStates(t *testing.T) {
	r, at := recorded(t, crashstate.Options{})
	do(t, os.Mkdir(at+"/first", 0o755))
	r.Mark(crashstate.Mark{Event: "boot", IsMember: true})
	r.marks = nil
	_, err := r.Load(crashstate.Next)
	do(t, err)
	remount(t, r.disk, at)
	do(t, os.Mkdir(at+"/second", 0o755))
	next, err := r.Load(crashstate.Next)
	if do(t, err); next.State.Call != "create second" || next.State.First().Call != "create first" {
		t.Errorf("got %+v", next)
	}
	_, err = r.Load(crashstate.Baseline)
	do(t, err)
	if got := contentsOf(t, r.disk.dir); len(got) != 2 || got["first"] == "" {
		t.Errorf("the baseline has %v", got)
	}
}

func TestAnArchiveCannotReachOutsideTheDisk(t *testing.T) {
	link := tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: "/"}
	for _, headers := range [][]tar.Header{
		{{Name: "../file"}}, {{Name: "/file"}}, {{Name: Hidden, Typeflag: tar.TypeDir}},
		{link, {Name: "link/file"}}, {link, {Name: "link"}},
		{{Name: "file", Typeflag: tar.TypeLink, Linkname: "../file"}},
		{{Name: "device", Typeflag: tar.TypeChar}},
	} {
		var packed bytes.Buffer
		zip := gzip.NewWriter(&packed)
		out := tar.NewWriter(zip)
		for _, h := range headers {
			do(t, out.WriteHeader(&h))
		}
		do(t, errors.Join(out.Close(), zip.Close()))
		if files, err := unpack(packed.Bytes()); err == nil {
			t.Errorf("accepted %+v", files)
		}
	}
}

// BenchmarkCapture compares the time of a store's calls with and without a recorder.
func BenchmarkCapture(b *testing.B) {
	for _, records := range []bool{false, true} {
		b.Run(fmt.Sprint("recorder=", records), func(b *testing.B) {
			d, at := opened(b), b.TempDir()
			if records {
				d.RecordStates(crashstate.Options{Power: true}, tearAt512)
			}
			remount(b, d, at)
			record := strings.Repeat("x", 1000)
			for i := 0; b.Loop(); i++ { // a log of 4 segments with 1000 records each
				put(b, fmt.Sprint(at, "/", i/1000, ".log"), int64(i%1000*len(record)), record, true)
				if i%1000 == 0 && i >= 4000 {
					do(b, os.Remove(fmt.Sprint(at, "/", i/1000-4, ".log")))
				}
			}
		})
	}
}

func TestAnEmptyDiskKeepsTheSettings(t *testing.T) {
	d, at := opened(t), t.TempDir()
	r := d.RecordStates(crashstate.Options{}, tearAt512)
	do(t, os.WriteFile(d.dir+"/conf", []byte("seed"), 0o644))
	remount(t, d, at)
	do(t, os.WriteFile(at+"/log", []byte("entry"), 0o644))
	remount(t, d, at)
	_, err := r.Load(crashstate.Empty)
	do(t, err)
	want := map[string]string{".": "/", "conf": "seed"}
	if diff := cmp.Diff(contentsOf(t, d.dir), want); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}
