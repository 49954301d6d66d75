package importer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Several files can be one history, usually with a file for each client. Inside the importer their
// lines are numbered as if the files were joined; [Reading.where] converts such a number to a file
// and a line in that file.

// sourceFile is a file of a history.
type sourceFile struct {
	path string
	// name is the name in messages, or "" if the history has only one file.
	name string
	// fieldsRule is the rule of --map that finds the fields of operations.
	fieldsRule string
	// linesBefore counts the lines of the files before it.
	linesBefore int
}

// locate returns the file that has a line of the history, and the number of the line in that file.
func (r *Reading) locate(line int) (sourceFile, int) {
	for _, f := range slices.Backward(r.files) {
		if line > f.linesBefore {
			return f, line - f.linesBefore
		}
	}
	return sourceFile{}, line
}

// where names a line of the history: "line 3", or "line 3 of a.json" if there are several files.
func (r *Reading) where(line int) string {
	f, line := r.locate(line)
	return lineIn(f.name, line)
}

func lineIn(file string, line int) string {
	if file == "" {
		return fmt.Sprintf("line %d", line)
	}
	return fmt.Sprintf("line %d of %s", line, file)
}

// historyLine converts the number of a line in the current file to its number in the history.
func (r *reader) historyLine(line int) int {
	r.lastLine = max(r.lastLine, r.linesBefore+line)
	return r.linesBefore + line
}

// inCurrentFile converts the line of an error back to its number in the current file.
func (r *reader) inCurrentFile(err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.Line > 0 {
		e.Line -= r.linesBefore
	}
	return err
}

// ReadFile reads the history file at path. For a run of etcd's robustness tests it reads the files
// of all clients, because one file alone has reads of values that other clients wrote.
func ReadFile(path string, opts Options) (*Reading, error) {
	return ReadFiles(etcdClientFiles(path), opts)
}

// ReadFiles reads files as one history, such as the files of the clients of one test. The times of
// all files must come from the same clock.
func ReadFiles(paths []string, opts Options) (*Reading, error) {
	r, err := newReader(opts)
	if err != nil {
		return nil, err
	}
	if err := checkDistinct(paths); err != nil {
		return nil, err
	}
	names := shortNames(paths)
	var common recordShape
	for i, path := range paths {
		shape, err := r.readFile(sourceFile{path: path, name: names[i]})
		if err == nil && len(paths) > 1 {
			err = common.merge(shape)
		}
		if e, ok := errors.AsType[*Error](err); ok && len(paths) > 1 && errors.Is(e, ErrUnknown) {
			e.hint = "name only the files of the history; " + e.hint
		}
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
	}
	if len(paths) > 1 {
		r.wholeRecords, r.hasBothTimes, r.phase = common.wholeRecords, common.hasBothTimes, common.phase
		r.addNote("read %d files as one history; their times must come from the same clock", len(paths))
	}
	if len(paths) > 1 && !r.hasEtcdRequests && r.watches == 0 {
		r.checkSharedClients()
		r.checkSeparateClocks()
	}
	out, err := r.finish()
	if err == nil {
		return out, nil
	}
	path := strings.Join(paths[:min(len(paths), 3)], ", ")
	if e, ok := errors.AsType[*Error](err); ok && e.Line > 0 {
		var f sourceFile
		f, e.Line = r.out.locate(e.Line)
		path = f.path
	}
	return nil, fmt.Errorf("read %s: %w", path, err)
}

// etcdClientFiles returns the files of all clients in the run that path belongs to, or just path.
func etcdClientFiles(path string) []string {
	abs, err := filepath.Abs(path)
	dir := filepath.Dir(abs)
	if err != nil || !strings.HasPrefix(filepath.Base(dir), "client-") {
		return []string{path}
	}
	var all []string
	for _, name := range []string{filepath.Base(path), "watch.json"} {
		files, _ := filepath.Glob(filepath.Join(filepath.Dir(dir), "client-*", name))
		all = append(all, files...)
	}
	if len(all) == 0 {
		return []string{path}
	}
	return all
}

// checkDistinct returns an error unless paths names at least one file, and no file twice.
func checkDistinct(paths []string) error {
	if len(paths) == 0 {
		return errors.New("no file was named")
	}
	var earlierFiles []os.FileInfo
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		isSameFile := func(other os.FileInfo) bool { return os.SameFile(other, info) }
		at := slices.IndexFunc(earlierFiles, isSameFile)
		if at >= 0 {
			return &Error{Text: fmt.Sprintf("%s and %s are the same file", paths[at], path),
				hint: "name each file once"}
		}
		earlierFiles = append(earlierFiles, info)
	}
	return nil
}

// shortNames returns the paths without the directories that all have in common. A single path needs
// no name.
func shortNames(paths []string) []string {
	names := make([]string, len(paths))
	if len(paths) == 1 {
		return names
	}
	common, _ := filepath.Split(paths[0])
	for _, path := range paths {
		for !strings.HasPrefix(path, common) {
			common, _ = filepath.Split(common[:len(common)-1])
		}
	}
	for i, path := range paths {
		names[i] = path[len(common):]
	}
	return names
}

// recordShape says how the records of a file give the start and the end of operations.
// wholeRecords, hasBothTimes and phase have the same meaning as in [reader].
type recordShape struct {
	file                       string // "" if there are no operations
	wholeRecords, hasBothTimes bool
	durations                  bool // the records have durations, and no record has both times
	phase                      *field
}

// merge adds the shape of another file to s. It returns an error if the shapes differ.
func (s *recordShape) merge(other recordShape) error {
	switch {
	case other.file == "":
	case s.file == "":
		*s = other
	case s.wholeRecords != other.wholeRecords || s.phase != other.phase ||
		s.hasBothTimes && other.durations || s.durations && other.hasBothTimes:
		return &Error{Text: "this file records the start and end of operations in a different form " +
			"than " + s.file, hint: "the files of one history must have the same fields"}
	default:
		s.hasBothTimes, s.durations = s.hasBothTimes || other.hasBothTimes, s.durations || other.durations
	}
	return nil
}

// readFile reads one file of the history.
func (r *reader) readFile(file sourceFile) (recordShape, error) {
	f, err := os.Open(file.path)
	if err != nil {
		return recordShape{}, err
	}
	file.linesBefore, r.linesBefore = r.lastLine, r.lastLine
	r.wholeRecords, r.hasBothTimes, r.phase, r.firstSkipErr = false, false, nil, nil
	r.out.files = append(r.out.files, file)
	callsBefore, wasComplete := len(r.calls), r.out.complete
	r.out.complete = true
	err = errors.Join(r.read(f), f.Close())
	r.out.files[len(r.out.files)-1].fieldsRule = r.out.fieldsRule
	empty, severalFiles := errors.Is(err, history.ErrEmpty), file.name != ""
	if severalFiles && (empty || !r.out.complete) {
		if empty {
			err = nil
		}
		r.out.addDoubt(Doubt{Line: max(r.lastLine, r.historyLine(1)), Invalid: true,
			Text: fmt.Sprintf("%s is empty or cut short, so it may lack writes that other clients read",
				file.name), Hint: "repair its end, or leave the file out if its client did nothing"})
	}
	r.out.complete = r.out.complete && wasComplete
	calls := r.calls[callsBefore:]
	switch {
	case err != nil || !severalFiles:
		return recordShape{}, err
	case r.out.History != nil:
		return recordShape{}, &Error{Text: "a raftcheck history is always a single file",
			hint: "check each history separately"}
	case len(calls) == 0:
		r.addNote("%s has no operations", file.name)
		return recordShape{}, r.inCurrentFile(r.firstSkipErr)
	case !r.wholeRecords && r.phase == nil: // the file has only watches of etcd
		return recordShape{}, nil
	}
	hasDuration := func(c *call) bool { return c.facts.has(partDuration) }
	return recordShape{file.name, r.wholeRecords, r.hasBothTimes, !r.hasBothTimes &&
		slices.ContainsFunc(calls, hasDuration),
		r.phase}, nil
}

// byFile returns the records of each file that has any.
func (r *reader) byFile() (files [][]*call) {
	last := -1
	for _, c := range r.calls {
		if f, _ := r.out.locate(c.line); f.linesBefore != last {
			files, last = append(files, nil), f.linesBefore
		}
		files[len(files)-1] = append(files[len(files)-1], c)
	}
	return files
}

// checkSharedClients puts every verdict in doubt if two files have the same client, since the files
// may be the histories of separate tests.
func (r *reader) checkSharedClients() {
	firstLine := map[string]int{} // by client
	for _, calls := range r.byFile() {
		for _, c := range calls {
			client := nameOf(c.facts.client())
			line, known := firstLine[client]
			if !known {
				firstLine[client] = c.line
			} else if line < calls[0].line && client != "" && client != "nemesis" {
				// Valid and Invalid select the verdicts that the ambiguity makes unreliable: here both.
				r.out.addDoubt(Doubt{Line: c.line, Valid: true, Invalid: true,
					Text: fmt.Sprintf("the client %.40q is also in %s, so the files may be separate tests",
						client, r.out.where(line)),
					Hint: fmt.Sprintf("check each file separately if they are; --map 'unused=%s' if they are "+
						"one test", r.source(c.facts.clientField()))})
				return
			}
		}
	}
}

// checkSeparateClocks puts every verdict in doubt if two files begin at time zero, since each
// client may have counted from its own start.
func (r *reader) checkSeparateClocks() {
	var zeroTimeLines []int // at most one line for each file
	for _, calls := range r.byFile() {
		if at := slices.IndexFunc(calls, func(c *call) bool { return c.startTime == 0 }); at >= 0 {
			zeroTimeLines = append(zeroTimeLines, calls[at].line)
		}
	}
	if len(zeroTimeLines) > 1 {
		r.out.addDoubt(Doubt{Line: zeroTimeLines[1], Valid: true, Invalid: true,
			Text: fmt.Sprintf("the time is zero here and in %s, so each file may have its own clock",
				r.out.where(zeroTimeLines[0])),
			Hint: "record all times with one clock; if the files have the same clock, join them"})
	}
}

// joinFiles pairs the start and end records within each file, and orders all operations by their
// times, since the lines of different files have no order.
func (r *reader) joinFiles() ([]event, error) {
	if at := slices.IndexFunc(r.calls, func(c *call) bool { return c.startTime == missing }); at >= 0 {
		_, duplicate := r.sortedBy(r.calls, func(c *call) int64 { return c.index })
		lacksIndex := func(c *call) bool { return c.index == missing }
		if duplicate == "" && !slices.ContainsFunc(r.calls, lacksIndex) {
			return r.joinRecords()
		}
		err := r.calls[at].errorf("the operation has no timestamp, so the order of operations in " +
			"different files is not known")
		err.hint = "--map 'time=.NAME' names the timestamp field; if the files are consecutive parts " +
			"of one log, join them with cat"
		return nil, err
	}
	// joinRecords works on r.calls, so the loop sets r.calls to the records of one file at a time.
	var calls []*call
	for _, r.calls = range r.byFile() {
		events, err := r.joinRecords()
		if e, ok := errors.AsType[*Error](err); ok {
			e.hint = strings.TrimPrefix(e.hint+"; if an operation can begin in one file and end in "+
				"another, join the files with cat", "; ")
		}
		if err != nil {
			return nil, err
		}
		for _, ev := range events {
			if !ev.isEnd {
				calls = append(calls, ev.call)
			}
		}
	}
	r.calls = calls
	return r.eventsOfWholeRecords(), nil
}
