package timeline

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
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
		if want := legacyHarms(name); got != want || want == 0 {
			t.Errorf("%s declares: %v; its name means: %v", name, got, want)
		}
	}
}

func TestHarmsComeFromTheHistoryBeforeTheName(t *testing.T) {
	for _, c := range []struct {
		why, name, field string
		want             history.Harms
	}{
		{"a released name", "disk-eio", "", history.FailsDisk | history.LosesData},
		{"a new name in an old family", "disk-foo", "", 0},
		{"a declaration", "disk-foo", `,"harms":["shortens_files"]`, history.ShortensFiles},
		{"a declaration of nothing", "disk-truncate", `,"harms":[]`, 0},
	} {
		h := &history.History{}
		h.Ops.Append(history.Op{Process: history.Nemesis, Type: history.Info, F: c.name,
			Value: []byte(`{"step":1,"action":"inject","outcome":"installed"` + c.field + "}")})
		if got := New(h).Faults[0].Harms; got != c.want {
			t.Errorf("%s: got %v, want %v", c.why, got, c.want)
		}
		if got, want := Attempted(h).ShortenFiles, c.want.Any(history.ShortensFiles); got != want {
			t.Errorf("%s: attempted to shorten files: got %t, want %t", c.why, got, want)
		}
	}
}
