package nodeusage

import (
	"strings"
	"testing"
	"time"
)

// idle returns samples of a node: two under load, then one for each idle second.
func idle(atWork, processors float64, grows, sent int64, seconds int) []Sample {
	cpu := func(share float64) time.Duration { return time.Duration(share * float64(time.Second)) }
	all := []Sample{{Memory: 50 << 20}, {Time: time.Second, CPU: cpu(atWork), Memory: 50 << 20}}
	for range seconds {
		s := all[len(all)-1]
		s.Time, s.Idle = s.Time+time.Second, true
		s.CPU += cpu(processors)
		s.Memory += grows
		s.Received += sent
		all = append(all, s)
	}
	return all
}

func TestNotesReportOnlyUnexplainedUsage(t *testing.T) {
	for _, c := range []struct {
		what    string
		samples []Sample
		want    string // a substring of the notes
	}{
		{"no samples", nil, ""},
		{"it is idle", idle(0.8, 0.02, 0, 0, 5), ""},
		{"it burns a processor", idle(0.1, 0.98, 0, 0, 5), "1.0 CPUs for 5 s"},
		{"it had something to finish", idle(0.1, 0.98, 0, 0, 3), ""},
		{"it polls, and always did", idle(1, 1, 0, 0, 5), ""},
		{"it grows", idle(0.1, 0, 6<<20, 100, 5), "memory from 50 MiB to 80 MiB"},
		{"it makes a little garbage", idle(0.1, 0, 20<<10, 0, 5), ""},
		{"it was busy and is idle in the end",
			append(idle(0.1, 0.98, 0, 0, 5), idle(0.1, 0.98, 0, 0, 5)[6]), ""},
	} {
		got := strings.Join(Notes(c.samples, 0), "; ")
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.what, got, c.want)
		}
	}
}

func TestReadIgnoresAPartialLastLine(t *testing.T) {
	all, err := Read(strings.NewReader(`{"time_ns":5,"node":"n1","cpu_ns":7}` + "\n" + `{"time_`))
	if err != nil || len(all) != 1 || all[0].CPU != 7 {
		t.Errorf("got %+v, %v", all, err)
	}
	if _, err := Read(strings.NewReader(`{"time_ns":"soon"}`)); err == nil {
		t.Error("an invalid time: got no error")
	}
}

func TestWaitingForOurDiskIsStarving(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		waited, disk time.Duration
		want         Wait
		starved      bool
	}{
		{100 * ms, 900 * ms, Wait{time.Second, 900 * ms, true}, true},
		{900 * ms, 100 * ms, Wait{time.Second, 900 * ms, false}, true},
		{300 * ms, 400 * ms, Wait{time.Second, 400 * ms, true}, false},
	} {
		a := Sample{Time: time.Second, DiskBusy: time.Second}
		b := Sample{Time: 2 * time.Second, Waited: c.waited, DiskBusy: time.Second + c.disk}
		if got := WaitBetween(a, b); got != c.want || Starved(a, b) != c.starved {
			t.Errorf("got %+v, starved %v, want %+v, %v", got, Starved(a, b), c.want, c.starved)
		}
	}
}

func TestOnlyNodesThatMayBeRestlessAreWatched(t *testing.T) {
	for _, tc := range []struct {
		name               string
		atWork, processors float64
		want               bool
	}{
		{"an idle node", 0.1, 0.1, false},
		{"a node that is always busy", 0.5, 0.5, false},
		{"a node that has become busy", 0.1, 0.5, true},
	} {
		all := idle(tc.atWork, tc.processors, 0, 0, 2)
		if got := NeedsWatching(all, all[3].Time, time.Second); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestNodesThatBurnTheProcessorsAreNotStarved(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name   string
		second Sample // what each of five nodes did in a second
		want   bool
	}{
		{"they spin on two processors", Sample{Machine: 2, CPU: 390 * ms, Waited: 600 * ms}, false},
		{"other programs use the machine", Sample{Machine: 2, CPU: 50 * ms, Waited: 600 * ms}, true},
		{"the machine is large", Sample{Machine: 16, CPU: 390 * ms, Waited: 600 * ms}, true},
		{"they wait for raftcheck's disk", Sample{Machine: 2, CPU: 390 * ms, DiskBusy: 600 * ms}, true},
	} {
		load, got := Load{}, false
		for _, node := range []string{"n1", "n2", "n3", "n4", "n5"} {
			c.second.Node, c.second.Time = node, time.Second
			got = load.Starved(Sample{Node: node}, c.second)
		}
		if got != c.want {
			t.Errorf("%s: starved is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestDescriptorsThatAreNeverClosedAreNoted(t *testing.T) {
	for _, c := range []struct {
		last           int64
		clients, notes int
	}{{60, 10, 0}, {230, 10, 1}, {230, 200, 0}} {
		var all []Sample
		for i, open := range []int64{20, 20, 300, c.last, c.last} {
			all = append(all, Sample{Time: time.Duration(i) * time.Second, Memory: 1, Descriptors: &open})
		}
		if notes := Notes(all, c.clients); len(notes) != c.notes {
			t.Errorf("%+v: got the notes %q", c, notes)
		}
	}
}
