package importer

import (
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Read reads a history, which may be compressed.
func Read(in io.Reader, opts Options) (*Reading, error) {
	r, err := newReader(opts)
	if err != nil {
		return nil, err
	}
	if err := r.read(in); err != nil {
		return nil, err
	}
	return r.finish()
}

// reader reads the files of one history.
type reader struct {
	opts    Options
	out     *Reading
	rules   *mapping          // nil if there are none
	sources map[string]string // the expressions of the map, by name
	unused  []string          // fields that the map marks as unused
	names   field             // the root of all fields in the files
	clock   clock
	number  int     // of records
	all     []*call // the calls in the records
	refused error   // why the first record that was skipped is not an operation
	count   recordCount
	// linesBefore counts the lines of the files before the current file, and lastLine is the last line
	// that was read, counted through all files.
	linesBefore, lastLine int
	// unmatched holds the functions named in lines that the pattern of the map skipped.
	unmatched []unmatchedWord
	// whole is set if each record has both the start and the end of an operation, and both is set if
	// fields give both times. Otherwise phase is the field that says which of the two a record is.
	whole, both  bool
	phase        *field
	lacksTimes   bool // the time of some start or end had to be made up
	byTime       bool // only the times give the order
	numbered     bool // both records have the number of the request
	scratch      facts
	logged       bool // a logging library wrote the lines
	etcd         bool // the requests are etcd requests
	watches      int
	unrecognised []*field // fields of unknown meaning
	keyTexts     keys
}

func newReader(opts Options) (*reader, error) {
	r := &reader{opts: opts, out: &Reading{complete: true}, keyTexts: keys{}}
	r.sources, _ = rules(opts.Map)
	if opts.Map == "" {
		return r, nil
	}
	r.unused = strings.Split(strings.ReplaceAll(r.sources["unused"], " ", ""), ",")
	var err error
	r.rules, err = newMapping(opts.Map)
	return r, err
}

// read reads a file.
func (r *reader) read(in io.Reader) error {
	r.out.fields = r.sources["fields"]
	from, err := r.open(in)
	if err != nil || from == nil {
		return err
	}
	if r.out.fields == columns {
		rows, err := newMapping("fields=" + columns)
		if err != nil {
			return err
		}
		from = &mapped{records: from, mapping: rows}
	}
	if r.rules != nil {
		from = &mapped{records: from, mapping: r.rules}
	}
	return r.readRecords(from)
}

// finish builds the history.
func (r *reader) finish() (*Reading, error) {
	if r.out.History != nil { // a raftcheck history
		return r.out, nil
	}
	if r.rules != nil && r.number > 0 {
		if err := r.rules.misspelled(); err != nil {
			return nil, err
		}
	}
	if len(r.all) == 0 {
		r.out.History = &history.History{Header: history.Header{Imported: true},
			Complete: r.out.complete}
		r.reportRecords()
		return r.out, r.refused
	}
	r.markOutsiders()
	r.doubtUnmatched()
	r.secondsSince1970()
	moments, err := r.moments()
	if err != nil {
		return nil, err
	}
	return r.out, r.build(moments)
}

// moments returns the starts and ends of all operations, in order.
func (r *reader) moments() ([]moment, error) {
	switch {
	case r.whole || r.etcd || r.watches > 0:
		if err := r.complete(); err != nil {
			return nil, err
		}
		return r.bothEnds(), nil
	case len(r.out.files) > 1:
		return r.joinFiles()
	}
	return r.joinRecords()
}

// joinRecords orders the start and end records in r.all, and pairs them.
func (r *reader) joinRecords() ([]moment, error) {
	r.findIDs()
	times, err := r.arrange()
	if err != nil {
		return nil, err
	}
	return r.join(times)
}
