package raftkv

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Options describes the options of [New] for users.
const Options = "timeouts=normal|short, lease_reads=false|true, snapshot_entries=N, keep_tail=N, " +
	"segment_bytes=N, args=FLAGS (extra flags for raftnode)"

// New returns the system with some [Options].
func New(options map[string]string) (System, error) {
	s := System{client: newClient(),
		snapshotEntries: options["snapshot_entries"], keepTail: options["keep_tail"]}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if name == "args" {
			continue
		}
		flags, err := flagsOf(name, options[name])
		if err != nil {
			return s, err
		}
		s.args += flags + " "
	}
	s.args += options["args"] // the user's flags come last, so that they take precedence
	return s, nil
}

// flagsOf returns the flags of raftnode for an option.
func flagsOf(name, value string) (string, error) {
	var choices map[string]string
	switch name {
	case "timeouts":
		choices = map[string]string{"normal": "", "short": "--heartbeat=10ms --election-timeout=50ms"}
	case "lease_reads":
		// The drift limit is larger than real clocks need, so that nodes which ignore it are found.
		choices = map[string]string{"false": "", "true": "--lease-reads --max-drift-ppm=50000"}
	case "snapshot_entries", "keep_tail", "segment_bytes":
		if _, err := strconv.ParseUint(value, 10, 63); err != nil {
			return "", fmt.Errorf("option %s=%s of raftkv: want a number", name, value)
		}
		return "--" + strings.ReplaceAll(name, "_", "-") + "=" + value, nil
	default:
		return "", fmt.Errorf("the system raftkv has no option %q: it has %s", name, Options)
	}
	flags, ok := choices[value]
	if !ok {
		return "", fmt.Errorf("option %s=%s of raftkv: want %s", name, value,
			strings.Join(slices.Sorted(maps.Keys(choices)), " or "))
	}
	return flags, nil
}

// OptionValues implements [sut.Tunable]. Some runs take snapshots rarely, so that nodes restart
// from a long log. Others use large log files, so that a full disk affects snapshots before the
// log.
func (System) OptionValues() map[string][]string {
	// The result has eight values, so each rare value is chosen in one run of eight.
	weighted := func(usual string, rare ...string) []string {
		return append(slices.Repeat([]string{usual}, 8-len(rare)), rare...)
	}
	return map[string][]string{
		"lease_reads":      weighted("false", "true"),
		"snapshot_entries": {snapshotEntries, snapshotEntries, "1000", "10000"},
		"segment_bytes":    weighted(segmentBytes, "1048576"),
	}
}

// Quick implements [sut.Quick]. It keeps what the user has set.
func (s System) Quick() map[string]string {
	return map[string]string{"timeouts": "short",
		"snapshot_entries": cmp.Or(s.snapshotEntries, "20"), "keep_tail": cmp.Or(s.keepTail, "5")}
}

// Variants implements [sut.Varied]. It returns nil, since [System.OptionValues] has all settings.
func (System) Variants() []sut.Variant { return nil }

// MaxValueBytes implements [sut.Sized].
func (System) MaxValueBytes() int { return 1 << 20 }
