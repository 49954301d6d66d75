package coverage

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	must(t, err)
	return data
}

// runsOf returns the coverage of runs of testdata/store, each of which executes one function.
func runsOf(t *testing.T, functions ...string) *Set {
	t.Helper()
	meta, err := ParseMeta(read(t, "store.covmeta"))
	must(t, err)
	all := &Set{}
	for _, name := range functions {
		run := &Set{}
		p := run.program(meta)
		p.Runs = 1
		for _, f := range p.functions() {
			for i := range f.Blocks {
				if f.Name == name {
					p.FirstRun[f.Offset+i] = 1
				}
			}
		}
		all.Append(run)
	}
	return all
}

func TestGrowth(t *testing.T) {
	early, late := []string{"put", "restore", "put", "put"}, []string{"put", "put", "put", "restore"}
	const covered = "46.1 % of 13 statements ran"
	for _, c := range []struct {
		shards [][]string
		want   string
	}{
		{[][]string{{"put", "restore"}}, ""},
		{[][]string{early}, "; no longer growing: the last 1 run of 4 added nothing"},
		{[][]string{late}, "; still growing: the last 1 run of 4 added 4 statements"},
		{[][]string{late, late}, "; still growing: the last 2 runs of 8 added 4 statements"},
		{[][]string{late, early}, "; no longer growing: the last 2 runs of 8 added nothing"},
		{[][]string{early, late}, "; no longer growing: the last 2 runs of 8 added nothing"},
	} {
		var all Set
		for _, runs := range c.shards {
			all.Join(runsOf(t, runs...))
		}
		if got := all.Summary().Programs[0].String(); got != covered+c.want {
			t.Errorf("%q: got %q, want %q", c.shards, got, covered+c.want)
		}
	}
}

func writeFile(path string, write func(io.Writer) error) error {
	var data bytes.Buffer
	if err := write(&data); err != nil {
		return err
	}
	return os.WriteFile(path, data.Bytes(), 0o644)
}

func TestOnlyOwnFilesAreReplaced(t *testing.T) {
	dir, set := t.TempDir(), runsOf(t, "put")
	set.addRawProfile("llvm-1_0.profraw", read(t, "llvm-14.profraw"))
	set.addRawProfile("../escaped.profraw", nil)
	must(t, set.Save(dir, writeFile))
	loaded, err := Load(dir)
	must(t, err)
	if got, want := loaded.Summary().Lines(dir), set.Summary().Lines(dir); !slices.Equal(got, want) {
		t.Errorf("loaded %q, saved %q", got, want)
	}
	must(t, Remove(dir))
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("%v is left", left)
	}

	theirs := filepath.Join(dir, Folder, "coverage.out")
	must(t, os.Mkdir(filepath.Dir(theirs), 0o755))
	must(t, os.WriteFile(theirs, []byte("mode: set\n"), 0o644))
	must(t, Remove(dir))
	err = set.Save(dir, writeFile)
	if text, _ := os.ReadFile(theirs); err == nil || string(text) != "mode: set\n" {
		t.Errorf("a user's profile is now %q; the error is %v", text, err)
	}
}

func TestADatedCopyOfAProfileStays(t *testing.T) {
	dir := t.TempDir()
	must(t, runsOf(t, "put").Save(dir, writeFile))
	dated := filepath.Join(dir, Folder, "coverage-20260301.out")
	must(t, os.WriteFile(dated, nil, 0o644))
	must(t, Remove(dir))
	_, err := os.Stat(dated)
	must(t, err)
}

func TestRawProfilesAddUp(t *testing.T) {
	for _, name := range []string{"llvm-14.profraw", "llvm-19.profraw"} {
		var s Set
		for range 3 {
			s.addRawProfile(name, read(t, name))
		}
		sum, err := parseRawProfile(s.RawProfiles[name])
		must(t, err)
		counters := make([]uint64, len(sum.counters)/8)
		_, err = binary.Decode(sum.counters, binary.LittleEndian, counters)
		must(t, err)
		if want := []uint64{3, 21, 21}; !slices.Equal(counters, want) || s.Problems != nil {
			t.Errorf("%s: got the counters %v and the problems %q, want %v",
				name, counters, s.Problems, want)
		}
		future := read(t, name)
		future[8] = 11
		if s.addRawProfile(name, future); len(s.Problems) != 1 {
			t.Errorf("%s: a file of another version gave the problems %q", name, s.Problems)
		}
	}
}

func TestCountersMustFitTheMetadata(t *testing.T) {
	meta := runsOf(t, "put").Programs[0].Meta
	const restore, runtimePackage = 2, 1<<32 - 5
	for _, c := range []struct {
		why    string
		words  []uint32
		isRead bool
	}{
		{"a function ran", []uint32{0, 0, 1, 1, restore, 9, 0}, true},
		{"its first call has just begun", []uint32{1, 0, 0, 0}, true},
		{"it belongs to the runtime", []uint32{1, runtimePackage, 0, 1}, true},
		{"it has other blocks", []uint32{2, 1, restore, 1, 1}, false},
		{"there is no such package", []uint32{1, 2, restore, 1}, false},
		{"its counters are cut off", []uint32{1, 1, restore}, false},
	} {
		memory, err := binary.Append(nil, binary.NativeEndian, c.words)
		must(t, err)
		if _, err := meta.ReadMemory(memory); (err == nil) != c.isRead {
			t.Errorf("%s: got the error %v", c.why, err)
		}
	}
	future := read(t, "store.covmeta")
	future[4] = 2
	if _, err := ParseMeta(future); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Errorf("metadata of another version: got the error %v", err)
	}
}

// FuzzFiles checks that nothing that a node writes makes its agent or raftcheck panic.
func FuzzFiles(f *testing.F) {
	good, err := ParseMeta(read(f, "store.covmeta"))
	must(f, err)
	for _, name := range []string{"store.covmeta", "llvm-14.profraw", "llvm-19.profraw"} {
		f.Add(read(f, name))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = good.ReadMemory(data)
		_, _ = good.ReadCounterFile(data)
		var s Set
		s.addRawProfile("p", data)
		s.addRawProfile("p", data)
		if meta, err := ParseMeta(data); err == nil {
			must(t, s.program(meta).WriteProfile(io.Discard))
			s.Summary()
		}
	})
}

// silentAgent never responds.
type silentAgent struct{}

func (silentAgent) CallAgent(context.Context, string, any, any) error {
	return context.DeadlineExceeded
}

func TestAMissingNodeIsReportedIfTheStoreIsInstrumented(t *testing.T) {
	agents := []Agent{silentAgent{}}
	if s := Collect(t.Context(), "store", agents, nil); !s.IsEmpty() {
		t.Errorf("without instrumentation: got %+v", s)
	}
	if s := Collect(t.Context(), "store", agents, Goals{"x": {}}); len(s.Problems) != 1 {
		t.Errorf("with instrumentation: got the problems %q, want one", s.Problems)
	}
}

func TestARunThatWasCutShortReportsNoMissingNode(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if s := Collect(ctx, "store", []Agent{silentAgent{}}, Goals{"x": {}}); !s.IsEmpty() {
		t.Errorf("got %+v, want no coverage and no problem", s)
	}
}

func TestANewMethodMayHaveAnOldName(t *testing.T) {
	truncateIn := func(files ...string) *Program {
		pkg := Package{Path: "raft"}
		for _, file := range files {
			pkg.Functions = append(pkg.Functions,
				Function{Name: "Truncate", File: file, Blocks: []Block{{Statements: 1}}})
		}
		return &Program{Meta: &Meta{Packages: []Package{pkg}}, FirstRun: []int{0}}
	}
	old := truncateIn("cache.go")
	got := truncateIn("cache.go", "log.go").NeverRan(old, old)
	if len(got) != 1 || got[0].File != "log.go" {
		t.Errorf("an added method: got %v, want the method in log.go", got)
	}
	if got := truncateIn("moved.go").NeverRan(old); got != nil {
		t.Errorf("a moved method: got %v, want none", got)
	}
}
