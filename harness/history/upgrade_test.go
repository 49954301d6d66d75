package history_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/nemesis"
)

// releasedFaults has the faults of all versions that did not record harms.
const releasedFaults = `
partition-leader partition-minority partition-halves partition-majority partition-ring
partition-bridge partition-oneway partition-data partition-clients partition-all pause kill
kill-all kill-loop stop rolling-restart upgrade freeze pause-slow network-slow network-loss
network-rate network-jam network-chaos network-flap network-reset messages-duplicate
messages-reorder messages-late messages-loss messages-storm clock-jump clock-boot clock-rate
clock-rate-wall clock-rate-monotonic clock-leap clock-strobe clock-leader disk-power disk-torn
disk-eio disk-read disk-full disk-slow disk-stall disk-flip disk-truncate disk-empty disk-old
disk-foreign disk-fsync cpu memory membership-add membership-remove membership-replace
membership-rotate membership-swap membership-transfer membership-exchange membership-crash
membership-learner membership-demote membership-beside-dead membership-race maintenance
reactive-leader-kill reactive-leader-cut reactive-leader-pause reactive-voter-kill
reactive-commit-cut reactive-config-kill reactive-stale-follower reactive-leader-returns
reactive-lost-heir start-twice start-elsewhere`

// A run gets the same verdict whether or not its history records the harms.
func TestReleasedFaultsDeclareTheHarmsOfTheirNames(t *testing.T) {
	for name := range strings.FieldsSeq(releasedFaults) {
		f, err := nemesis.Catalog{}.Configure(name, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := f.(interface{ Harms() history.Harms }).Harms()
		if want := read(t, 1, name, "").Faults()[0].Harms; got != want || want == 0 {
			t.Errorf("%s declares: %v; its name means: %v", name, got, want)
		}
	}
}

// read returns the history in a file of this version that injects one fault.
func read(t *testing.T, version int, fault, field string) *history.History {
	t.Helper()
	h, err := history.Read(strings.NewReader(fmt.Sprintf(`{"format":"raftcheck-history","version":%d}
{"index":0,"process":"nemesis","type":"info","f":%q,"time_ns":1,"value":`+
		`{"step":1,"action":"inject","outcome":"installed"%s}}`, version, fault, field)))
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestHarmsComeFromTheHistoryBeforeTheName(t *testing.T) {
	for _, c := range []struct {
		why         string
		version     int
		name, field string
		want        history.Harms
	}{
		{"a released name", 1, "disk-eio", "", history.FailsDisk | history.LosesData},
		{"null", 1, "disk-read", `,"harms": null`, history.FailsDisk},
		{"a new name in an old family", 1, "disk-foo", "", 0},
		{"a declaration", 1, "disk-eio", `,"harms":["shortens_files"]`, history.ShortensFiles},
		{"a declaration of nothing", 1, "disk-truncate", `,"harms":[]`, 0},
		{"a name in version 2", 2, "disk-truncate", "", 0},
	} {
		h := read(t, c.version, c.name, c.field)
		if got := timeline.New(h).Faults[0].Harms; got != c.want {
			t.Errorf("%s: got %v, want %v", c.why, got, c.want)
		}
		got, want := timeline.Attempted(h).ShortenFiles, c.want.Any(history.ShortensFiles)
		if got != want {
			t.Errorf("%s: attempted to shorten files: got %t, want %t", c.why, got, want)
		}
	}
}
