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

// checkOptions returns an error for an unknown option, or for a value that makes no sense.
func checkOptions(options map[string]string) error {
	choices := map[string][]string{"timeouts": {"normal", "short"}, "lease_reads": {"false", "true"}}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		switch value := options[name]; name {
		case "args":
		case "timeouts", "lease_reads":
			if !slices.Contains(choices[name], value) {
				return fmt.Errorf("option %s=%s of raftkv: want %s", name, value,
					strings.Join(choices[name], " or "))
			}
		case "snapshot_entries", "keep_tail", "segment_bytes":
			if _, err := strconv.ParseUint(value, 10, 63); err != nil {
				return fmt.Errorf("option %s=%s of raftkv: want a number", name, value)
			}
		default:
			return fmt.Errorf("the system raftkv has no option %q: it has %s", name, Options)
		}
	}
	return nil
}

// Command implements [sut.System]. The user's flags come last, so that they take precedence.
func (s System) Command(self sut.Node, all []sut.Node) sut.Command {
	c := s.System.Command(self, all)
	c.Args = append(c.Args, s.args...)
	return c
}

// Joining implements [sut.Membership].
func (s System) Joining(self sut.Node, members, all []sut.Node) sut.Joining {
	j := s.System.Joining(self, members, all)
	j.Args = append(j.Args, s.args...)
	return j
}

// Without implements [sut.Conditional].
func (s System) Without() []string { return s.without }

// Quick implements [sut.Quick].
func (s System) Quick() map[string]string { return s.quick }

// excludedFaults returns the faults that the file leaves out. The flag for lease reads counts like
// the option.
func (s System) excludedFaults() []string {
	if slices.ContainsFunc(s.args, func(arg string) bool {
		arg = strings.TrimLeft(arg, "-")
		return arg == "lease-reads" || arg == "lease-reads=true"
	}) {
		s.System, _ = openFile(map[string]string{"lease_reads": "true"}) // the option is valid
	}
	return s.System.Without()
}

// quickOptions returns the quick options of the file, but keeps the sizes that are among options.
func (s System) quickOptions(options map[string]string) map[string]string {
	quick := maps.Clone(s.System.Quick())
	for _, name := range []string{"snapshot_entries", "keep_tail"} {
		quick[name] = cmp.Or(options[name], quick[name])
	}
	return quick
}
