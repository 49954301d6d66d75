package importer

import (
	"io"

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
	opts         Options
	out          *Reading
	mapping      *mapping          // "the map": the compiled --map, or nil
	mapRules     map[string]string // the expressions of the map, by name
	unusedFields []string          // fields that the map marks as unused
	rootField    field             // the root of all fields in the files
	clock        clock
	recordNumber int     // the number of records read
	calls        []*call // the calls in the records
	firstSkipErr error   // why the first skipped record is not an operation
	count        recordCount
	// linesBefore counts the lines of the files before the current file, and lastLine is the last line
	// that was read, counted through all files.
	linesBefore, lastLine int
	// unmatched holds the functions named in lines that the pattern of the map skipped.
	unmatched []unmatchedWord
	// wholeRecords is set if each record has both the start and the end of an operation, and
	// hasBothTimes is set if fields give both times. Otherwise phase is the field that says whether a
	// record is a start or an end.
	wholeRecords, hasBothTimes bool
	phase                      *field
	lacksTimes                 bool     // the time of some start or end had to be made up
	sortedByTime               bool     // only the times give the order
	hasRequestIDs              bool     // start and end records have the ID of the request
	scratch                    facts    // a buffer that is reused for each record
	isLog                      bool     // a logging library wrote the lines
	hasLogSteps                bool     // the operations send and poll
	hasEtcdRequests            bool     // the requests are etcd requests
	watches                    int      // the number of etcd watches among the calls
	unrecognised               []*field // fields of unknown meaning
	keyTexts                   keyCache
}

func newReader(opts Options) (*reader, error) {
	r := &reader{opts: opts, out: &Reading{complete: true}, keyTexts: keyCache{}}
	r.mapRules, _ = parseRules(opts.Map)
	if opts.Map == "" {
		return r, nil
	}
	r.unusedFields = pathsIn(r.mapRules["unused"])
	var err error
	r.mapping, err = newMapping(opts.Map)
	return r, err
}

// read reads a file.
func (r *reader) read(in io.Reader) error {
	r.out.fieldsRule = r.mapRules["fields"]
	from, err := r.open(in)
	if err != nil || from == nil {
		return err
	}
	if r.out.fieldsRule == columnsRule {
		rows, err := newMapping("fields=" + columnsRule)
		if err != nil {
			return err
		}
		from = &mappedRecords{Records: from, mapping: rows}
	}
	if r.mapping != nil {
		from = &mappedRecords{Records: from, mapping: r.mapping}
	}
	return r.readRecords(from)
}

// finish builds the history.
func (r *reader) finish() (*Reading, error) {
	if r.out.History != nil { // a raftcheck history
		return r.out, nil
	}
	if r.mapping != nil && r.recordNumber > 0 {
		if err := r.mapping.checkRulesMatched(); err != nil {
			return nil, err
		}
	}
	if len(r.calls) == 0 {
		r.out.History = &history.History{Header: history.Header{Imported: true},
			Complete: r.out.complete}
		r.reportRecords()
		return r.out, r.firstSkipErr
	}
	r.markNonClients()
	r.checkUnmatchedLines()
	r.detectUnixSeconds()
	events, err := r.events()
	if err != nil {
		return nil, err
	}
	return r.out, r.build(events)
}

// events returns the starts and ends of all operations, in order.
func (r *reader) events() ([]event, error) {
	switch {
	case r.wholeRecords || r.hasEtcdRequests || r.watches > 0:
		if err := r.applyDurations(); err != nil {
			return nil, err
		}
		return r.eventsOfWholeRecords(), nil
	case len(r.out.files) > 1:
		return r.joinFiles()
	}
	return r.joinRecords()
}

// joinRecords orders the start and end records in r.calls, and pairs them.
func (r *reader) joinRecords() ([]event, error) {
	r.findIDs()
	times, err := r.sortRecords()
	if err != nil {
		return nil, err
	}
	return r.pairRecords(times)
}
