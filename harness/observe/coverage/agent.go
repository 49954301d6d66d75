package coverage

import (
	"context"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
)

// Dir is the directory that a node shares with its agent. Disk faults do not affect it, and its
// files outlast the node's processes and containers.
const Dir = "/.raftcheck-coverage"

// The names of the files in [Dir]. Go chooses the first two.
const (
	GoMetaPrefix     = "covmeta."
	GoCountersPrefix = "covcounters."
	RawProfileSuffix = ".profraw"
	AssertionsFile   = "antithesis.jsonl"
)

// Env returns the environment variables that every node gets.
func Env() map[string]string {
	return map[string]string{
		"GOCOVERDIR": Dir,
		// With %c the counters survive a kill. With %m all processes of a program add to one file.
		"LLVM_PROFILE_FILE":       Dir + "/llvm-%m%c" + RawProfileSuffix,
		antithesis.OutputVariable: Dir + "/" + AssertionsFile,
	}
}

// The operations that a node's agent offers for coverage.
const (
	// OpPrepare empties [Dir], and lets all users write to it.
	OpPrepare = "coverage-prepare"
	// OpPoll reads the counters of the node's processes, and new assertions. It takes [PollArgs], and
	// returns a [PollResult].
	OpPoll = "coverage-poll"
	// OpReport returns a [Report].
	OpReport = "coverage-report"
	// OpRead takes [ReadArgs], and returns up to [ChunkBytes] bytes.
	OpRead = "coverage-read"
)

// PollArgs are the arguments of [OpPoll].
type PollArgs struct {
	// Ended says that the node has no process. Its next process starts a new file of assertions.
	Ended bool `json:"ended,omitempty"`
	// Repeat says that the result of the last poll did not arrive, so its lines are wanted again.
	Repeat bool `json:"repeat,omitempty"`
}

// PollResult is the result of [OpPoll].
type PollResult struct {
	// Failed has the lines of the assertions that have failed since the last poll, and a line that
	// begins with [antithesis.Unreadable] if the assertions cannot be read.
	Failed []byte `json:"failed,omitempty"`
	// Instrumented says that the node has counters or assertions, and so is worth polling often.
	Instrumented bool `json:"instrumented,omitempty"`
}

// Report is what an agent has recorded in a run.
type Report struct {
	// Programs has the executed blocks of Go programs, by [Meta.ID].
	Programs    map[string]Blocks `json:"programs,omitempty"`
	RawProfiles []string          `json:"raw_profiles,omitempty"`
	Goals       Goals             `json:"goals,omitempty"`
	Problems    []string          `json:"problems,omitempty"`
}

// ReadArgs name a part of a file in [Dir].
type ReadArgs struct {
	Name   string `json:"name"`
	Offset int64  `json:"offset"`
}

const (
	// ChunkBytes is how much of a file fits in a response.
	ChunkBytes = 4 << 20
	// MaxFileBytes bounds the files that are read.
	MaxFileBytes = 256 << 20
)

// Agent is the agent of a node.
type Agent interface {
	// CallAgent sends an op, and decodes the result into out unless that is nil.
	CallAgent(ctx context.Context, op string, args, out any) error
}

// collectTimeout bounds the time to fetch the coverage of a run.
const collectTimeout = 10 * time.Second

// Collect returns the coverage of one run of a system. logged has the assertions that were found in
// the nodes' logs. An agent that does not respond is a problem only if the store is known to be
// instrumented. If ctx ends, the run was cut short and the result is empty.
func Collect(ctx context.Context, system string, agents []Agent, logged Goals) *Set {
	fetchCtx, cancel := context.WithTimeout(ctx, collectTimeout)
	defer cancel()
	s := &Set{}
	s.Goals.add(logged)
	someAreMissing := false
	for _, agent := range agents {
		var r Report
		if agent.CallAgent(fetchCtx, OpReport, nil, &r) != nil {
			someAreMissing = true
		} else if err := s.addReport(fetchCtx, agent, r); err != nil {
			s.addProblems("the coverage of a node could not be fetched: " + err.Error())
		}
	}
	if ctx.Err() != nil {
		return &Set{}
	}
	if someAreMissing && !s.IsEmpty() {
		s.addProblems("the coverage omits one node of a run, because the node's agent did not respond")
	}
	for _, p := range s.Programs {
		p.System, p.Runs = system, 1
	}
	return s
}

func (s *Set) addReport(ctx context.Context, agent Agent, r Report) error {
	s.Goals.add(r.Goals)
	s.addProblems(r.Problems...)
	for id, executed := range r.Programs {
		p := s.Find(id)
		if p == nil {
			data, err := fetch(ctx, agent, GoMetaPrefix+id)
			if err != nil {
				return err
			}
			meta, err := ParseMeta(data)
			if err != nil {
				return err
			}
			p = s.program(meta)
		}
		for block := range p.FirstRun {
			if executed.Has(block) {
				p.FirstRun[block] = 1
			}
		}
	}
	for _, name := range r.RawProfiles {
		data, err := fetch(ctx, agent, name)
		if err != nil {
			return err
		}
		s.addRawProfile(name, data)
	}
	return nil
}

// fetch returns the content of a file in [Dir].
func fetch(ctx context.Context, agent Agent, name string) (data []byte, _ error) {
	for len(data) < MaxFileBytes {
		var chunk []byte
		if err := agent.CallAgent(ctx, OpRead, ReadArgs{name, int64(len(data))}, &chunk); err != nil {
			return nil, err
		}
		data = append(data, chunk...)
		if len(chunk) < ChunkBytes {
			return data, nil
		}
	}
	return nil, fmt.Errorf("%s has more than %d MiB", name, MaxFileBytes>>20)
}
