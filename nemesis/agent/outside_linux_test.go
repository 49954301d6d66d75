package agent

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// secondVolume is a volume at /v beside a node's disk.
type secondVolume struct {
	outsideData
	t    *testing.T
	root string
}

// runTime returns a time in a run that begins at second 0.
func runTime(second int64) time.Time { return time.Unix(1e9+second, 1000) }

func newSecondVolume(t *testing.T) *secondVolume {
	v := &secondVolume{outsideData: outsideData{since: runTime(0)}, t: t, root: t.TempDir()}
	v.write("from-image", "old", -1)
	return v
}

// write creates a file at a second of the run.
func (v *secondVolume) write(name, content string, second int64) {
	dir := filepath.Join(v.root, "v")
	name = filepath.Join(dir, name)
	err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(name, []byte(content), 0o644),
		os.Chtimes(name, runTime(0), runTime(second)), os.Chtimes(dir, runTime(0), runTime(second)))
	if err != nil {
		v.t.Fatal(err)
	}
}

func (v *secondVolume) remove(name string) {
	if err := os.Remove(filepath.Join(v.root, "v", name)); err != nil {
		v.t.Fatal(err)
	}
}

// start returns the error of a start on a crash state.
func (v *secondVolume) start() error {
	v.diskRestored()
	v.beforeStart(func(s *dataScan) error {
		s.root = v.root
		return s.add("/v", true)
	})
	return v.check()
}

func TestAStateIsSkippedIfOtherDataChangedLater(t *testing.T) {
	for name, c := range map[string]struct {
		run  func(*secondVolume)
		want string
	}{
		"an unused volume":    {func(*secondVolume) {}, ""},
		"an earlier snapshot": {func(v *secondVolume) { v.write("snap", "a", 4) }, ""},
		"a later snapshot":    {func(v *secondVolume) { v.write("snap", "a", 6) }, "/v/snap"},
		"a text log":          {func(v *secondVolume) { v.write("1.log", "started", 6) }, ""},
		"a binary log":        {func(v *secondVolume) { v.write("1.log", "\x01", 6) }, "/v/1.log"},
		"a PID file":          {func(v *secondVolume) { v.write("store.pid", "7", 6) }, ""},
		"a removal":           {func(v *secondVolume) { v.remove("from-image") }, "/v"},
		"a removal beside a log": {func(v *secondVolume) {
			v.write("1.log", "started", 1)
			v.write("snap", "a", 2)
			v.remove("from-image")
		}, "/v"},
	} {
		v := newSecondVolume(t)
		c.run(v)
		err := v.start()
		if got := v.changedAfter(runTime(5)); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, c.want)
		}
	}
}

func TestNoStateIsUsedAfterAStartChangedOtherData(t *testing.T) {
	for name, c := range map[string]struct {
		start   func(*secondVolume)
		isValid bool
	}{
		"the same content": {func(v *secondVolume) { v.write("id", "a", 9) }, true},
		"a log":            {func(v *secondVolume) { v.write("1.log", "started", 9) }, true},
		"other content":    {func(v *secondVolume) { v.write("id", "b", 9) }, false},
		"a new file":       {func(v *secondVolume) { v.write("snap", "", 9) }, false},
		"a removal":        {func(v *secondVolume) { v.remove("id") }, false},
	} {
		v := newSecondVolume(t)
		v.write("id", "a", 1)
		if err := v.start(); err != nil {
			t.Fatal(err)
		}
		c.start(v)
		if err := v.start(); (err == nil) != c.isValid {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
