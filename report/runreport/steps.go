package runreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// maxStoryWrites is the most writes that anybody would send by hand. A loop counts as one write.
const maxStoryWrites = 30

// stepsCaption introduces [Report.Steps].
const stepsCaption = "These steps need no raftcheck. Set the variables to the addresses of a new " +
	"cluster's nodes, and use the IDs that your responses return."

// storySteps returns the steps of a run that followed a story, which is a fixed list of writes,
// faults and checkpoints. The steps are the lines of a shell script in which faults are comments. f
// is the run's first finding. The result is nil for any other run, and for a long story.
func storySteps(h *history.History, f finding) []string {
	s := newStepWriter(h.Header.APIInitSteps)
	var read api.Reading // the read of the current checkpoint that shows the finding
	for op := range h.Ops.All() {
		var fault timeline.FaultRecord
		var checkpoint api.Checkpoint
		switch {
		case op.Type == history.Invoke: // only completions become steps
			s.isPending = s.isPending || api.IsStep(&op)
		case api.IsStep(&op):
			s.addWrite(&op)
		case op.F == api.Write && s.writes == 0: // no story, although a fault may meet a write later
			return nil
		case op.Process == history.Nemesis && fault.Decode(op.Value) && fault.Step > 0:
			s.addFault(op.F, fault)
		case op.F == api.ReadingObservation:
			var r api.Reading
			if json.Unmarshal(op.Value, &r) == nil && r.Sent != "" &&
				strings.Contains(f.Text, "\n  "+r.Sent+"\n") {
				read = r
			}
		case op.F == "status" && topology.ClaimsToLead(op.Value):
			s.addLeader(op.Node)
		case op.F == api.CheckpointObservation && json.Unmarshal(op.Value, &checkpoint) == nil:
			s.addRead(read)
			read = api.Reading{}
			if checkpoint.Began == f.Time {
				return s.finish(f)
			}
		}
	}
	return s.finish(f)
}

// stepWriter collects the lines of [storySteps].
type stepWriter struct {
	lines    []string
	preamble int // the number of lines about the setup
	writes   int
	leader   string
	// command is the latest step if that is a write, and repeats is how often it was sent in a row.
	command string
	repeats int
	// isPending says that a write awaits its response. lateHeal is a heal that came meanwhile.
	isPending bool
	lateHeal  string
}

func newStepWriter(initSteps int) *stepWriter {
	s := &stepWriter{}
	if initSteps > 0 {
		s.comment(`First set up the cluster with the %s under "init" in the system file.`,
			phrase.Count(initSteps, "step"))
	}
	s.preamble = len(s.lines)
	return s
}

func (s *stepWriter) finish(f finding) []string {
	if s.writes == 0 || s.writes > maxStoryWrites {
		return nil
	}
	s.comment("Result: %s", f.Summary())
	return s.lines
}

func (s *stepWriter) comment(format string, args ...any) {
	text := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")
	s.lines = append(s.lines, "# "+text)
	s.command = ""
}

func (s *stepWriter) addLeader(node string) {
	text := variableOf(node) + " is the leader."
	switch s.leader {
	case node: // no change
	case "": // the first status may come after the first writes
		s.lines = slices.Insert(s.lines, s.preamble, "# "+text)
	default:
		s.comment("%s", text)
	}
	s.leader = node
}

func (s *stepWriter) addFault(name string, fault timeline.FaultRecord) {
	var nodes []string
	for _, node := range fault.Nodes {
		nodes = append(nodes, variableOf(node))
	}
	text, healText := instructionsFor(name)
	if fault.Action == "heal" {
		text = healText
	}
	switch text = strings.ReplaceAll(text, "NODES", phrase.List(nodes)); {
	case text == "", fault.Outcome == "skipped":
	case fault.Meets != "" && fault.Action == "heal" && s.isPending:
		s.lateHeal = text
	case fault.Meets != "" && fault.Action == "inject":
		s.comment("%s Send the next request at once.", text)
	default:
		s.comment("%s", text)
	}
}

// instructionsFor says how to inject a fault into NODES by hand, and how to heal it.
func instructionsFor(fault string) (inject, heal string) {
	switch fault {
	case faultname.Kill, faultname.KillAll:
		return "Kill NODES with SIGKILL.", "Restart what you have killed."
	case faultname.Pause:
		return "Pause NODES with SIGSTOP.", "Resume what you have paused, with SIGCONT."
	case faultname.PartitionMajority, faultname.PartitionHalves, faultname.PartitionLeader:
		return "Cut NODES off from the other nodes.", "Reconnect the nodes."
	case faultname.PartitionOneWay:
		return "Cut the links between NODES and the other nodes in one direction.", "Reconnect the nodes."
	case faultname.MembershipTransfer:
		return "Transfer the leadership.", ""
	case faultname.Upgrade:
		return "Restart NODES with the new build.", ""
	}
	return "Begin the fault " + fault + " on NODES.", "End the fault " + fault + "."
}

// maxStepResponse bounds a response in the steps.
const maxStepResponse = 100

func (s *stepWriter) addWrite(op *history.Op) {
	result, _ := api.ResultOf(op)
	command := commandOf(result.Request, result.Sent, result.HTTP, variableOf(op.Node))
	s.isPending = false
	if command == s.command { // turn the previous command into a loop; the last line is its response
		s.repeats++
		s.lines[len(s.lines)-2] = fmt.Sprintf("for i in $(seq %d); do %s; done", s.repeats, command)
		return
	}
	response := cmp.Or(op.Error, fmt.Sprint(result.Status, " ", string(result.Body)))
	if details := result.HTTP; details != nil && details.Polled != "" {
		get := *details
		get.Type = ""
		s.comment("After the next request gets status 202, poll its result until %s, as with: %s",
			cmp.Or(get.Until, "the task has ended"),
			commandOf(result.Request, "GET "+get.Polled, &get, variableOf(cmp.Or(op.ServedBy, op.Node))))
	}
	s.lines = append(s.lines, command)
	s.writes++
	if s.lateHeal != "" {
		s.comment("While it waits: %s", s.lateHeal)
		s.lateHeal = ""
	}
	s.comment("-> %s", phrase.Truncate(response, maxStepResponse))
	s.command, s.repeats = command, 1
}

// addRead adds a read of a checkpoint, unless it is zero.
func (s *stepWriter) addRead(r api.Reading) {
	if r.Name == "" {
		return
	}
	s.comment("Wait until all nodes have caught up, and compare:")
	for _, reply := range r.Replies {
		for _, node := range reply.Nodes {
			s.lines = append(s.lines, commandOf(r.Request, r.Sent, r.HTTP, variableOf(node)))
		}
	}
}

var notInVariable = regexp.MustCompile(`^[^A-Za-z]|\W`)

// variableOf returns a shell variable, such as $N1, for a node or a header.
func variableOf(name string) string {
	return "$" + strings.ToUpper(notInVariable.ReplaceAllString(name, "_"))
}

// commandOf returns the curl command that sends a request to the address in a variable. For any
// other protocol than HTTP it returns a command that prints the request.
func commandOf(r api.Request, sent string, details *api.HTTP, address string) string {
	method, rest, _ := strings.Cut(sent, " ")
	path, body, _ := strings.Cut(rest, " ")
	if details == nil || path == "" {
		return fmt.Sprintf(`echo "send to %s:" %s`, address, shell.Quote(cmp.Or(sent, r.String())))
	}
	scheme := "http"
	if details.TLS {
		scheme = "https"
	}
	command := fmt.Sprintf(`curl -gL -X %s "%s://%s:%d"%s`, shell.Quote(method), scheme, address,
		details.Port, shell.Quote(path))
	if details.SkipVerify {
		command += " -k"
	}
	// A header overrides the type. An empty type keeps curl from sending a body as a form.
	isType := func(name string) bool { return strings.EqualFold(name, "Content-Type") }
	if (details.Type != "" || body != "") && !slices.ContainsFunc(details.Headers, isType) {
		command += " -H " + shell.Quote(strings.TrimSpace("Content-Type: "+details.Type))
	}
	for _, name := range details.Headers {
		if value, isArgument := details.Arguments[name]; !isArgument { // it may be a secret
			command += fmt.Sprintf(` -H %s"%s"`, shell.Quote(name+": "), variableOf(name))
		} else if value != "" {
			command += " -H " + shell.Quote(name+": "+value)
		}
	}
	if body != "" {
		command += " --data-raw " + shell.Quote(body)
	}
	return command
}

// StepsCaption returns the text before [Report.Steps].
func (page) StepsCaption() string { return stepsCaption }
