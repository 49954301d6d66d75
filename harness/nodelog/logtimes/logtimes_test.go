package logtimes

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestMarksFollowACutOfTheLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n1"+Extension)
	w, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	at := func(offset, micros int64) Mark { return Mark{offset, time.UnixMicro(micros)} }
	for _, err := range []error{
		w.Add(at(0, 1000)), w.Add(at(5, 1500)), w.Add(at(10, 2000)), w.Add(at(20, 3000)),
		w.Add(at(40, 4000)), w.Cut(10, 30, 15), w.Add(at(35, 5000)), w.Close(),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	want := []Mark{at(0, 1000), at(15, 3000), at(25, 4000), at(35, 5000)}
	if diff := cmp.Diff(slices.Collect(Read(f)), want); diff != "" {
		t.Errorf("marks (-got +want):\n%s", diff)
	}
}
