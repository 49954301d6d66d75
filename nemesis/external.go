package nemesis

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// Command is a line with which another program injects or heals a fault; see
// docs/reference/FAULTS.md.
type Command struct {
	// ID is the sender's name for a fault, for example "a1". Do is "inject" or "heal".
	ID string `json:"id"`
	Do string `json:"do"`
	// The fields below are for inject.
	Fault        string         `json:"fault"`
	Target       Target         `json:"target"`
	Params       map[string]any `json:"params"`
	Seed         uint64         `json:"seed"`
	KeepMajority bool           `json:"keep_majority"`
}

// reply is the reply to a [Command], or a message about the whole run.
type reply struct {
	ID    string        `json:"id,omitempty"`
	State string        `json:"state,omitempty"` // "ready", "done" or empty
	Nodes []sut.NodeID  `json:"nodes,omitempty"`
	At    time.Duration `json:"time_ns"`
	// Value is the result of a command, as in the history.
	*Value `json:"result,omitempty"`
	Error  string `json:"error,omitempty"`
}

// externalConn is the connection of a [Nemesis] to the program that drives it.
type externalConn struct {
	lines     chan []byte // closed when there are no more
	numVoters int         // at the start of the run

	stepIDs    map[string]int // the step ID for each [Command.ID]; used only by Next
	commandIDs map[int]string // the [Command.ID] for each step ID

	mu  sync.Mutex // guards out
	out io.Writer
}

const (
	// commandPollInterval is the pause between two checks for a new line.
	commandPollInterval = 2 * time.Millisecond
	// maxCommandBytes bounds a line, in bytes.
	maxCommandBytes = 1 << 20
)

// Drive lets another program inject and heal faults: it reads commands from in, and writes a reply
// to each to out, one JSON object per line: {"external": …}. It returns at once, and reads the
// commands in the background. Such a Nemesis has no other plan; its Next returns Done when the
// input has ended.
func (n *Nemesis) Drive(in io.Reader, out io.Writer) {
	x := &externalConn{lines: make(chan []byte), numVoters: len(n.env.voters()), out: out,
		stepIDs: map[string]int{}, commandIDs: map[int]string{}}
	n.external = x
	go func() { // a read cannot be cancelled, so this may run until the program exits
		defer close(x.lines)
		sc := bufio.NewScanner(in)
		sc.Buffer(nil, maxCommandBytes)
		for sc.Scan() {
			x.lines <- bytes.Clone(sc.Bytes())
		}
		if err := sc.Err(); err != nil {
			x.send(reply{Error: "read the commands: " + err.Error()})
		}
	}()
	x.send(reply{State: "ready", Nodes: n.env.activeNodes()})
}

func (x *externalConn) send(r reply) {
	x.mu.Lock()
	defer x.mu.Unlock()
	// The other program may have exited; the run continues.
	_ = json.NewEncoder(x.out).Encode(map[string]reply{"external": r})
}

// drainCommands handles the lines that have arrived, and reports whether there may be more.
func (n *Nemesis) drainCommands(now time.Duration) bool {
	for {
		select {
		case line, ok := <-n.external.lines:
			if !ok {
				return false
			}
			if err := n.handleCommand(line, now); err != nil {
				r := reply{At: now, Error: err.Error()}
				var c Command
				if json.Unmarshal(line, &c) == nil {
					r.ID = c.ID
				}
				n.external.send(r)
			}
		default:
			return true
		}
	}
}

// handleCommand parses a line and adds its command to the agenda.
func (n *Nemesis) handleCommand(line []byte, now time.Duration) error {
	var c Command
	dec := json.NewDecoder(bytes.NewReader(line))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&c); err != nil {
		return fmt.Errorf("invalid command: %w", err)
	}
	if c.ID == "" {
		return fmt.Errorf(`"id" is missing`)
	}
	id, known := n.external.stepIDs[c.ID]
	switch {
	case c.Do == "heal" && !known:
		return fmt.Errorf("nothing was injected under the id %q", c.ID)
	case c.Do == "heal":
		n.agenda.healAt(id, now)
		return nil
	case c.Do != "inject":
		return fmt.Errorf(`"do" is %q: want inject or heal`, c.Do)
	case known:
		return fmt.Errorf("the id %q was used before", c.ID)
	}
	step, err := c.step(n.catalog, len(n.external.stepIDs)+1, n.external.numVoters)
	if err != nil {
		return err
	}
	if err := definitionOf(n.catalog.lookup(step.Fault)).checkCommands(n.env.System); err != nil {
		return err
	}
	if err := checkKinds(n.catalog.lookup(step.Fault), step.Target, n.env.System); err != nil {
		return err
	}
	f, err := n.add(step)
	if err != nil {
		return err
	}
	f.exclusive = false // the sender decides which faults overlap
	n.external.stepIDs[c.ID], n.external.commandIDs[step.ID] = step.ID, c.ID
	n.agenda.add(step, f, now, onRequest)
	return nil
}

// step returns the step for an inject command.
func (c Command) step(catalog Catalog, id, nodes int) (Step, error) {
	step := Step{ID: id, Fault: c.Fault, Target: c.Target, Seed: c.Seed, For: time.Second,
		KeepMajority: c.KeepMajority}
	if len(c.Params) > 0 {
		raw, err := json.Marshal(c.Params)
		if err != nil {
			return step, err
		}
		params, err := yamldoc.Parse("", string(raw)) // which is YAML, too
		if err == nil {
			err = params.Decode(&step.Params)
		}
		if err != nil {
			return step, err
		}
	}
	err := step.validateAndFill(catalog, yamldoc.Value{}, time.Hour, nodes, nil)
	return step, err
}

// sendResult replies to a command that has finished.
func (x *externalConn) sendResult(v Value, done history.Op) {
	if name, ok := x.commandIDs[v.Step]; ok {
		x.send(reply{ID: name, At: done.Time, Value: &v})
	}
}
