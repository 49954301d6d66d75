package timeline

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
)

// CrashExemption says whether a fault excuses a crash.
type CrashExemption uint8

const (
	// NotExempt: no process that may have crashed this way had an excuse.
	NotExempt CrashExemption = iota
	// PossiblyExempt: several processes may have crashed this way, and only some had an excuse.
	PossiblyExempt
	// Exempt: the process had a broken disk, a custom fault made it crash, or it was allowed to exit
	// during the boot.
	Exempt
)

// crashCode is the exit code of a Go program after a panic or a fatal error.
const crashCode = 2

// CrashExemptions says for each crash of a node whether it is excused. crashes are the lines of the
// node's log that report them, in order.
func (t *Timeline) CrashExemptions(node string, crashes []string) []CrashExemption {
	atBoot := 0
	if restart := t.lastBootRestart(node); restart != nil {
		atBoot = min(max(restart.Crashes, 0), len(crashes))
	}
	return append(slices.Repeat([]CrashExemption{Exempt}, atBoot), t.excuseByExits(node, crashes[atBoot:])...)
}

// excuseByExits says for each crash whether the fault that was active at its time excuses it.
//
// A log does not say which process printed a line. But each crash ended a process of its own, and
// crashes and exits are in the same order. Crashes are matched with exits by the strongest evidence
// that leaves an exit for every crash: first by the last lines of the process, then also by its
// exit code, and finally by their order alone.
func (t *Timeline) excuseByExits(node string, crashes []string) []CrashExemption {
	exits := slices.DeleteFunc(slices.Clone(t.Exits), func(x Exit) bool { return x.Op.Node != node })
	printed := func(x *Exit, crash string) bool {
		return slices.ContainsFunc(x.Lines, func(line string) bool {
			return strings.Contains(line, crash)
		})
	}
	var owners [][]*Exit
	for _, fits := range []func(x *Exit, crash string) bool{
		printed,
		func(x *Exit, crash string) bool { return printed(x, crash) || x.Code == crashCode },
		func(*Exit, string) bool { return true },
	} {
		if owners = possibleExits(exits, crashes, fits); owners != nil {
			break
		}
	}
	excuses := make([]CrashExemption, len(crashes))
	if owners == nil { // there are more crashes than exits, so the last crashes have no excuse
		copy(excuses, t.excuseByExits(node, crashes[:len(exits)]))
	}
	for i, possible := range owners {
		excused := func(x *Exit) bool { return t.excuses(x, crashes[i]) }
		switch {
		case !slices.ContainsFunc(possible, func(x *Exit) bool { return !excused(x) }):
			excuses[i] = Exempt
		case slices.ContainsFunc(possible, excused):
			excuses[i] = PossiblyExempt
		}
	}
	return excuses
}

// possibleExits returns for each crash the exits that it may belong to, if each crash needs an exit
// that fits it and comes after the exit of the crash before. It returns nil if that is impossible.
func possibleExits(exits []Exit, crashes []string, fits func(*Exit, string) bool) [][]*Exit {
	earliest, next := make([]int, len(crashes)), 0
	for i, crash := range crashes {
		for next < len(exits) && !fits(&exits[next], crash) {
			next++
		}
		if next >= len(exits) {
			return nil
		}
		earliest[i], next = next, next+1
	}
	possible, end := make([][]*Exit, len(crashes)), len(exits)
	for i, crash := range slices.Backward(crashes) {
		latest := earliest[i]
		for at := earliest[i]; at < end; at++ {
			if fits(&exits[at], crash) {
				possible[i], latest = append(possible[i], &exits[at]), at
			}
		}
		end = latest
	}
	return possible
}

// excuses reports whether the process that ended with x was allowed to crash this way. A program
// may give up when its disk is full or failed earlier, but it has read nothing wrong that could
// lead to a runtime error.
func (t *Timeline) excuses(x *Exit, crash string) bool {
	full := x.Cause >= 0 && t.Faults[x.Cause].Harms.Any(history.FillsDisk)
	return x.Provoked ||
		x.BadDisk && (!full && !x.late || !strings.HasPrefix(crash, alarm.RuntimeError))
}
