package importer

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestMappedDurationIsNotATime checks that a field mapped to the duration is used for nothing else,
// even if its name suggests a time.
func TestMappedDurationIsNotATime(t *testing.T) {
	file := "op,value,written,request_time\nput,1,1797796801.5,0.2\nput,2,1797796803.5,0.2\n"
	for _, rule := range []string{`"\(.request_time)s"`, `"\(.request_time*1000)ms"`} {
		r, err := Read(strings.NewReader(file), Options{Map: "end=.written duration=" + rule})
		if err != nil {
			t.Fatal(err)
		}
		want := "0 invoke put 1\n0 ok put null\n0 invoke put 2\n0 ok put null\n"
		if diff := cmp.Diff(want, brief(r.History)); diff != "" {
			t.Errorf("with %s (-want +got):\n%s", rule, diff)
		}
	}
}

// TestDurationUnit checks that the hint names the chosen unit and that all other units are tried.
func TestDurationUnit(t *testing.T) {
	r, err := Read(strings.NewReader("op,value,time,took\nput,1,1797796801.5,3\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	asked := 0
	for _, q := range r.Questions {
		if strings.Contains(q.Text, "the unit of .took") {
			asked++
			if !strings.Contains(q.Hint, `duration="\(.took)s"`) {
				t.Errorf("the hint is %q", q.Hint)
			}
		}
	}
	if asked != 3 {
		t.Errorf("it asks about %d other units, want 3", asked)
	}
}

// TestTimesInTwoUnits checks that each field keeps the unit in its name.
func TestTimesInTwoUnits(t *testing.T) {
	r, err := Read(strings.NewReader("op,value,start_ms,end_us\nput,1,2,2500\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := r.History.Ops.End().Microseconds(); got != 2500 {
		t.Errorf("the operation ends at %d microseconds, want 2500", got)
	}
}
