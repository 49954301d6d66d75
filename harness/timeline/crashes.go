package timeline

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// CrashExemption says whether a crash report in a log is exempt, because a fault explains it.
type CrashExemption struct {
	// Name is empty unless a process that may have printed the report was allowed to crash.
	Name string
	// Uncertain says that other processes may have printed it, which were not allowed to crash.
	Uncertain bool
	// Exit is the first exit to which the report may belong, or nil.
	Exit *Exit
}

// crashCode is the exit code of a Go program after a panic or a fatal error.
const crashCode = 2

// CrashExemptions returns the exemption of each crash of a node. crashes are the lines of the
// node's log that report them, in order.
func (t *Timeline) CrashExemptions(node string, crashes []string) []CrashExemption {
	atBoot := 0
	if restart := t.lastBootRestart(node); restart != nil {
		atBoot = min(max(restart.Crashes, 0), len(crashes))
	}
	return append(slices.Repeat([]CrashExemption{{Name: BootRestart}}, atBoot),
		t.exemptionsByExits(node, crashes[atBoot:])...)
}

// MayHaveProvokedCrash reports whether a fault may explain a crash report of node. raftcheck
// received the report at some time between from and to. A fault counts if it hit the node during
// the life of the process that printed the report. It must be a disk fault, or a custom fault that
// ends the process. Any step of the nemesis that was running at about that time counts too.
func (t *Timeline) MayHaveProvokedCrash(node string, from, to time.Duration) bool {
	var start time.Duration // the process started after the node's previous exit, if there was one
	for _, x := range t.Exits {
		if x.Op.Node == node && x.Op.Time < from-logSlack {
			start = x.Op.Time
		}
	}
	for _, f := range t.During(Interval{start - diskSlack, to}) {
		mayProvoke := f.Harms.Any(touchesDisk) || f.Custom && f.Harms.Any(stopsProcess)
		if mayProvoke && slices.Contains(f.Nodes, node) {
			return true
		}
	}
	// A fault that was skipped halfway may have hit the disk, too, and is not among the faults.
	return t.nemesisStateAt(from-diskSlack).stepRunning ||
		slices.ContainsFunc(t.nemesisStates, func(s nemesisState) bool {
			return s.stepRunning && from-diskSlack <= s.at && s.at <= to
		})
}

// exemptionsByExits matches each crash with an exit of the node, and derives its exemption from the
// cause of that exit.
//
// A log does not say which process printed a line. But each crash ended a different process, and
// crashes and exits are in the same order. The strongest rule that finds an exit for every crash is
// used: first the last lines of the process, then also its exit code, and finally the order alone.
func (t *Timeline) exemptionsByExits(node string, crashes []string) []CrashExemption {
	exits := slices.DeleteFunc(slices.Clone(t.Exits), func(x Exit) bool { return x.Op.Node != node })
	printed := func(x *Exit, crash string) bool {
		return slices.ContainsFunc(x.Lines, func(line string) bool {
			return strings.Contains(line, crash)
		})
	}
	var candidates [][]*Exit
	for _, fits := range []func(x *Exit, crash string) bool{
		printed,
		func(x *Exit, crash string) bool { return printed(x, crash) || x.Code == crashCode },
		func(*Exit, string) bool { return true },
	} {
		if candidates = possibleExits(exits, crashes, fits); candidates != nil {
			break
		}
	}
	exemptions := make([]CrashExemption, len(crashes))
	if candidates == nil { // there are more crashes than exits, so the last crashes are not exempt
		copy(exemptions, t.exemptionsByExits(node, crashes[:len(exits)]))
	}
	for i, possible := range candidates {
		e := &exemptions[i]
		allExempt := true
		for _, x := range possible {
			c := crash{Timeline: t, form: fatalReport, node: node, at: x.Op.Time, exit: x, text: crashes[i]}
			name, _ := c.exemption()
			e.Name = cmp.Or(e.Name, name)
			allExempt = allExempt && name != ""
		}
		e.Exit = possible[0]
		e.Uncertain = e.Name != "" && !allExempt
	}
	return exemptions
}

// possibleExits returns for each crash the exits that it may belong to, if each crash needs an exit
// that fits it and comes after the exit of the crash before. It returns nil if that is impossible.
func possibleExits(exits []Exit, crashes []string, fits func(*Exit, string) bool) [][]*Exit {
	// The forward pass gives each crash the earliest exit that the crashes before it leave free.
	earliest := make([]int, len(crashes))
	next := 0
	for i, crash := range crashes {
		for next < len(exits) && !fits(&exits[next], crash) {
			next++
		}
		if next >= len(exits) {
			return nil
		}
		earliest[i] = next
		next++
	}
	// The backward pass collects the exits that fit a crash, from its earliest exit up to end. end is
	// the latest exit of the next crash, and is excluded so that this next crash still has an exit.
	possible := make([][]*Exit, len(crashes))
	end := len(exits)
	for i, crash := range slices.Backward(crashes) {
		latest := earliest[i]
		for j := earliest[i]; j < end; j++ {
			if fits(&exits[j], crash) {
				possible[i] = append(possible[i], &exits[j])
				latest = j
			}
		}
		end = latest
	}
	return possible
}
