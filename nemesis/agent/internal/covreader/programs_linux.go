package covreader

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// programs accumulates the coverage of the programs that the node runs.
type programs struct {
	dir         string
	executables map[fileID]*executable
	byID        map[string]*program // the Go programs whose counters were read from memory
	// inspectErr is the latest error from opening an executable.
	inspectErr error
}

// program is a Go program with coverage counters.
type program struct {
	meta     *coverage.Meta
	executed coverage.Blocks
}

// sample reads the counters of a process, if it has any.
func (p *programs) sample(process procfs.Stat) {
	id, err := executableID(process.PID)
	e := p.executables[id]
	if err == nil && e == nil {
		e, err = inspect(process.PID)
	}
	if err != nil {
		if !procfs.Gone(err) {
			p.inspectErr = err
		}
		return
	}
	p.executables[e.id] = e
	if e.goVersion == "" || !e.hasCoverFlag && filesIn(p.dir, coverage.GoMetaPrefix, "") == nil {
		return
	}
	if e.process != process.Key() {
		e.process, e.seenSince = process.Key(), time.Now()
	}
	// A process needs some time to write its metadata.
	const startTime = 2 * time.Second
	err = p.readCounters(e, process.PID)
	switch {
	case err == nil, procfs.Gone(err):
	case e.meta == nil && !e.hasCoverFlag: // it may have no counters
	case errors.Is(err, errNoMeta) && time.Since(e.seenSince) < startTime:
	default:
		e.err = err
	}
}

var errNoMeta = errors.New(
	"the program wrote no coverage metadata; does its start script pass on GOCOVERDIR?")

// readCounters adds the counters in the memory of a process to its program.
func (p *programs) readCounters(e *executable, pid int) (err error) {
	m, err := e.memoryOf(pid)
	if err != nil {
		return err
	}
	if e.meta == nil {
		if e.meta, err = p.metaOf(e, m); err != nil {
			return err
		}
	}
	if e.counters.size == 0 {
		if e.counters, err = e.findCounters(m); err != nil {
			return err
		}
	}
	counters, err := m.read(e.counters)
	if err != nil {
		return err
	}
	executed, err := e.meta.ReadMemory(counters)
	if err != nil {
		return fmt.Errorf("the program's coverage counters do not match its metadata: %w", err)
	}
	if id, err := executableID(pid); err != nil || id != e.id {
		return err // the process has exited or called exec, so discard the counters
	}
	if p.byID[e.meta.ID] == nil {
		p.byID[e.meta.ID] = &program{e.meta, e.meta.NewBlocks()}
	}
	p.byID[e.meta.ID].executed.Add(executed)
	e.wasRead = true
	return nil
}

// metaOf returns the coverage metadata of a process. The directory may hold the metadata files of
// several programs, so metaOf searches the process's memory for each file's ID. The ID is in a
// small variable, and the linker puts small variables at the start of the section.
func (p *programs) metaOf(e *executable, m memory) (*coverage.Meta, error) {
	const smallVariableBytes = 256 << 10
	variables, err := m.read(span{e.bss.start, min(e.bss.size, smallVariableBytes)})
	if err != nil {
		return nil, err
	}
	for _, name := range filesIn(p.dir, coverage.GoMetaPrefix, "") {
		id, err := hex.DecodeString(strings.TrimPrefix(name, coverage.GoMetaPrefix))
		if err != nil || !bytes.Contains(variables, id) {
			continue
		}
		data, err := readFile(filepath.Join(p.dir, name), 0, coverage.MaxFileBytes)
		if err != nil {
			return nil, err
		}
		return coverage.ParseMeta(data)
	}
	return nil, errNoMeta
}

// report merges the counter files that processes wrote when they exited, and returns all results.
// It omits a program whose memory was never read: killed processes write no files, so the files
// alone would miss most of its coverage.
func (p *programs) report() coverage.Report {
	r := coverage.Report{Programs: map[string]coverage.Blocks{},
		RawProfiles: filesIn(p.dir, "", coverage.RawProfileSuffix)}
	for id, program := range p.byID {
		for _, name := range filesIn(p.dir, coverage.GoCountersPrefix+id, "") {
			if err := program.addFile(filepath.Join(p.dir, name)); err != nil {
				r.Problems = append(r.Problems, "coverage is missing for code that ran just before a "+
					"process exited: "+err.Error())
			}
		}
		r.Programs[id] = slices.Clone(program.executed)
	}
	for _, e := range p.executables {
		switch {
		case e.err != nil && !e.wasRead:
			r.Problems = append(r.Problems, fmt.Sprintf(
				"cannot read the coverage of a program that was built by %s "+
					"with -cover: %v", e.goVersion, e.err))
		case e.hasLLVMCounters && r.RawProfiles == nil:
			r.Problems = append(r.Problems, "a program with LLVM's counters wrote no profile; build it "+
				"with LLVM's option -runtime-counter-relocation, and keep LLVM_PROFILE_FILE")
		}
	}
	if len(p.byID) == 0 && p.inspectErr != nil && filesIn(p.dir, coverage.GoMetaPrefix, "") != nil {
		r.Problems = append(r.Problems, "cannot read the coverage of a program that was built with "+
			"-cover: "+withoutPath(p.inspectErr).Error())
	}
	return r
}

func (p *program) addFile(path string) error {
	data, err := readFile(path, 0, coverage.MaxFileBytes)
	if err != nil {
		return withoutPath(err)
	}
	executed, err := p.meta.ReadCounterFile(data)
	p.executed.Add(executed)
	return err
}

// withoutPath removes the path from an error. The path contains a PID, which would make the same
// problem look new in each run.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s a file: %w", e.Op, e.Err)
	}
	return err
}
