package check

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// NodeHealth judges whether a node exited without having been killed, panicked, or reported a data
// race. It uses the exits of processes and the nodes' logs.
type NodeHealth struct{}

// Name implements [Checker].
func (NodeHealth) Name() string { return "node-health" }

// maxAlarms bounds how many lines of one log become findings.
const maxAlarms = 5

// Check implements [Checker].
func (NodeHealth) Check(ctx context.Context, in *Input) Result {
	const property = "no node died by itself, panicked or raced"
	res := Result{Property: property}
	exits := in.timeline().Exits
	for _, x := range exits {
		if x.Cause == timeline.Itself {
			res.Findings = append(res.Findings, died(in, x))
		}
	}
	var unread []string
	read := 0
	for _, node := range in.Promises.Nodes {
		if in.Dir == nil {
			break
		}
		alarms, err := scanLog(ctx, in.Dir, node)
		excused := in.timeline().ExcusedCrashes(node)
		alarms = slices.DeleteFunc(alarms, func(f Finding) bool {
			return f.Class != "data race" && excused.Take(strings.Contains(f.Text, runtimeError))
		})
		res.Findings = append(res.Findings, alarms...)
		if err != nil {
			unread = append(unread, err.Error())
			continue
		}
		read++
	}
	res.Summary = fmt.Sprintf("%s, %s read", count(len(exits), "exit"), count(read, "log"))
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason = Invalid, res.Findings[0].Text
	case len(unread) > 0:
		res.Reason = unread[0]
	case read == 0 && len(exits) == 0:
		return notObservable(property, "there are no logs, and no exit was observed")
	default:
		res.Validity = Valid
	}
	return res
}

// died describes an exit that no fault explains: the exit code, the faults in force, and the last
// lines of the log.
func died(in *Input, x timeline.Exit) Finding {
	text := fmt.Sprintf("The process of %s ended at %s with exit code %d, and no injected fault "+
		"explains it.", x.Op.Node, at(x.Op.Time), x.Code)
	if x.OOM {
		text += " It had run out of memory."
	}
	if x.Booting {
		text += " It had not answered since its start."
	}
	text += " " + inForce(in, x.Op.Time) + damage(in, x.Op.Node, x.Op.Time, x.Booting)
	for _, w := range timeline.Observed(in.History, history.LastWords) {
		if w.Op.Node == x.Op.Node && w.Op.Index > x.Op.Index {
			text += " The last lines of its log then:\n  " + strings.Join(w.Lines, "\n  ")
			break
		}
	}
	return Finding{
		Class: "node died", Node: x.Op.Node, Text: text, Ops: []int64{x.Op.Index}, Time: x.Op.Time,
	}
}

// inForce names the faults in force at a time.
func inForce(in *Input, t time.Duration) string {
	var names []string
	for _, f := range in.timeline().During(gap{From: t, To: t}) {
		names = append(names, fmt.Sprintf("%s on %s", f.Name, list(f.Nodes)))
	}
	if len(names) == 0 {
		return "No fault was in force."
	}
	return "In force were: " + strings.Join(names, "; ") + "."
}

// damage names the earlier fault that may have caused a node's trouble.
func damage(in *Input, node string, t time.Duration, booting bool) string {
	f, ok := in.timeline().Damage(node, t, booting)
	if !ok {
		return ""
	}
	what, lost := "on it before", ""
	if f.OnDisk {
		what = "that damaged its disk"
	}
	if f.FileSystem != "" {
		lost = " It lost what " + f.FileSystem + " loses when the power fails."
	}
	when := "was healed at " + at(f.To)
	if f.To >= t {
		when = "had been in force since " + at(f.From)
	}
	return fmt.Sprintf(" The last fault %s, %s, %s.", what, f.Name, when) + lost
}

// runtimeError begins the panics that Go itself raises. Their text does not say what failed.
const runtimeError = "panic: runtime error: "

// call matches a call in a stack trace of Go.
var call = regexp.MustCompile(`^([\w./-]+\.\S+)\([^()]*\)\s*$`)

// scanLog looks for alarms in the log of a node. To an error of Go's runtime it adds the function
// in which it happened.
func scanLog(ctx context.Context, dir fs.FS, node string) (found []Finding, err error) {
	nameless, inHandler := false, false
	err = readLog(ctx, dir, node, func(n int, line []byte) bool {
		if class := alarm(line); class != "" {
			found = append(found, Finding{Class: class, Node: node, Text: printed(node, n, line)})
			nameless = bytes.Contains(line, []byte(runtimeError))
			inHandler = bytes.Contains(line, []byte("[recovered"))
		} else if inHandler { // the trace begins with the calls that raised the panic again
			inHandler = !bytes.HasPrefix(withoutTime(line), []byte("panic("))
		} else if nameless {
			m := call.FindSubmatch(withoutTime(line))
			if m != nil && !bytes.HasPrefix(m[1], []byte("runtime.")) {
				found[len(found)-1].Text += fmt.Sprintf(", in %.200s", path.Base(string(m[1])))
				nameless = false
			}
		}
		return len(found) < maxAlarms || nameless && len(found) == maxAlarms
	})
	return found, err
}

// printed says what a node printed in a line of its log.
func printed(node string, n int, line []byte) string {
	return fmt.Sprintf("%s printed in line %d of its log: %.200s", node, n, bytes.TrimSpace(line))
}

// readLog calls each with the lines of a node's log and their numbers, until it returns false. The
// line is only valid during the call.
func readLog(
	ctx context.Context, dir fs.FS, node string, each func(n int, line []byte) bool,
) error {
	f, err := dir.Open(logOf(node))
	if err != nil {
		return fmt.Errorf("the log of %s could not be read", node)
	}
	defer f.Close()
	in := bufio.NewScanner(f)
	in.Buffer(make([]byte, 1<<16), math.MaxInt)
	for n := 1; in.Scan() && each(n, in.Bytes()); n++ {
		if err := context.Cause(ctx); err != nil {
			return errors.New(OutOfTime(err))
		}
	}
	if in.Err() != nil {
		return fmt.Errorf("the log of %s could not be read to its end", node)
	}
	return nil
}

// alarm returns the class of finding for a line of a log, or "". Each crash has one such line.
func alarm(line []byte) string {
	line = withoutTime(line)
	switch {
	case bytes.HasPrefix(line, []byte("panic: ")):
		return "node panicked"
	case bytes.HasPrefix(line, []byte("fatal error: ")):
		return "node crashed"
	case bytes.HasPrefix(line, []byte("WARNING: DATA RACE")):
		return "data race"
	}
	return ""
}

// withoutTime removes the time stamp that a container engine puts before a line.
func withoutTime(line []byte) []byte {
	stamp, rest, found := bytes.Cut(line, []byte(" "))
	if found && len(stamp) >= 20 && stamp[0] == '2' && stamp[10] == 'T' {
		return rest
	}
	return line
}
