package importer

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer/internal/forms"
	"github.com/raftcheck/raftcheck/harness/internal/scan"
)

// headSize is how many bytes of a file are examined to detect its format.
const headSize = 1 << 16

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

// open detects the format of a file. It reads a raftcheck history directly and returns no records
// for it.
func (r *reader) open(in io.Reader) (records, error) {
	text, err := plain(in)
	if err != nil {
		return nil, err
	}
	head, err := text.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if r.out.fields == "" && hasColumns(head) {
		r.out.fields = columns
	}
	rest := significant(head)
	maps, json := hasMaps(rest)
	var from records
	switch {
	case bytes.HasPrefix(head, []byte("JEPSEN")):
		return nil, &Error{Text: "this is Jepsen's binary store format",
			hint: "pass history.edn from the same directory"}
	case len(rest) == 0:
		return nil, history.ErrEmpty
	case json && magic.Match(rest):
		r.out.Form = "a history of raftcheck"
		r.out.History, err = history.Read(text)
		return nil, err
	case json:
		var path []string
		if r.out.fields == "" {
			path = pathTo(head)
		}
		objects := forms.NewJSONReader(text, path...)
		objects.OnSkip = r.doubtUnread
		r.out.Form, from = "operations as JSON", objects
	case maps:
		r.out.Form, from = "operations as EDN", forms.NewReader(text)
	case strings.Contains(r.out.fields, ".line"):
		r.out.Form, from = "lines of text", newLineReader(text, wholeLine)
	case bytes.Contains(head, []byte("<title>Porcupine</title>")):
		r.out.Form = "a picture of porcupine"
		return newPictureReader(text)
	case hasOperations(head):
		r.out.Form, from = "Jepsen's text log", newJepsenLogReader(text, r.skipLine)
	case isYAML(rest):
		json, err := fromYAML(text)
		if err != nil {
			return nil, err
		}
		from, err := r.open(json)
		r.out.Form = "operations as YAML"
		return from, err
	case hasPairs(head):
		r.out.Form, from = "lines of name=value", newLineReader(text, parsePairs)
	case isTable(head):
		r.out.Form = "a table"
		return newTableReader(text, head, r.skipLine)
	default:
		return nil, errUnknown()
	}
	return from, nil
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

// errUnknown returns an error that lists the supported formats.
func errUnknown() error {
	return &Error{Text: ErrUnknown.Error(), Kind: ErrUnknown, hint: hintForms()}
}

func hintForms() string {
	return "what can be read: a run of raftcheck or its history.jsonl; Jepsen's history.edn and " +
		"history.txt, or the directory with them; the same operations as JSON or JSON Lines; " +
		"operations.json of etcd's robustness tests; logs of porcupine; tables; YAML; all plain, " +
		"zip, gzip or zstd; and other texts line by line, by a pattern with the names of fields: --map " +
		`'end=.time fields=(.line | capture("^(?<time>\\S+) (?<op>GET|PUT) (?<took>\\w+)"))'`
}

// plain decompresses in and undoes Windows text encodings: a byte order mark and UTF-16.
func plain(in io.Reader) (*bufio.Reader, error) {
	buf := bufio.NewReaderSize(in, headSize)
	head, err := buf.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	switch {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		z, err := gzip.NewReader(buf)
		if err != nil {
			return nil, fmt.Errorf("decompress: %w", err)
		}
		return plain(z)
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(buf, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, fmt.Errorf("decompress: %w", err)
		}
		return plain(z)
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) {
		return unzipped(buf)
	}
	if order, wide := wideText(head); wide {
		utf16 := unicode.UTF16(order, unicode.UseBOM)
		return bufio.NewReaderSize(transform.NewReader(buf, utf16.NewDecoder()), headSize), nil
	}
	if bytes.HasPrefix(head, []byte{0xef, 0xbb, 0xbf}) {
		if _, err := buf.Discard(3); err != nil {
			return nil, err
		}
	}
	head, _ = buf.Peek(headSize)
	if bytes.IndexByte(head, '\r') >= 0 && bytes.IndexByte(head, '\n') < 0 {
		return bufio.NewReaderSize(oldMac{buf}, headSize), nil
	}
	if whole := head[:max(0, len(head)-utf8.UTFMax)]; !utf8.Valid(head) && !isUTF8Prefix(whole) {
		return bufio.NewReaderSize(charmap.Windows1252.NewDecoder().Reader(buf), headSize), nil
	}
	return buf, nil
}

// isUTF8Prefix reports whether text is valid UTF-8, allowing its last character to be truncated.
func isUTF8Prefix(text []byte) bool {
	for n := range min(utf8.UTFMax, len(text)) {
		if utf8.Valid(text[:len(text)-n]) {
			return true
		}
	}
	return false
}

// unzipped opens the only file in an archive.
func unzipped(in io.Reader) (*bufio.Reader, error) {
	const most = 1 << 30
	packed, err := io.ReadAll(io.LimitReader(in, most))
	if err != nil {
		return nil, err
	}
	z, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		return nil, fmt.Errorf("unpack: %w", err)
	}
	files := slices.DeleteFunc(z.File, func(f *zip.File) bool {
		return f.FileInfo().IsDir() || strings.HasPrefix(f.Name, "__MACOSX/")
	})
	if len(files) != 1 {
		return nil, &Error{Text: fmt.Sprintf("the archive has %d files, not one", len(files)),
			hint: "unpack it, and name the file with the history"}
	}
	file, err := files[0].Open()
	if err != nil {
		return nil, fmt.Errorf("unpack %s: %w", files[0].Name, err)
	}
	return plain(file)
}

// oldMac converts carriage returns to newlines.
type oldMac struct{ io.Reader }

// Read implements [io.Reader].
func (r oldMac) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	for i, c := range b[:n] {
		if c == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

// wideText reports whether head looks like UTF-16, and returns its byte order.
func wideText(head []byte) (order unicode.Endianness, wide bool) {
	switch {
	case len(head) < 4:
		return order, false
	case head[0] == 0xff && head[1] == 0xfe, head[0] != 0 && head[1] == 0 && head[3] == 0:
		return unicode.LittleEndian, true
	case head[0] == 0xfe && head[1] == 0xff, head[0] == 0 && head[1] != 0 && head[2] == 0:
		return unicode.BigEndian, true
	}
	return order, false
}

// significant skips leading white space, commas and comments. A comment begins with a semicolon or,
// as above some tables, with #. A # line with brackets or quotes may be an EDN tag instead.
func significant(b []byte) []byte {
	for {
		b = bytes.TrimLeft(b, " \t\r\n\f\v,")
		line, rest, _ := bytes.Cut(b, []byte{'\n'})
		if !bytes.HasPrefix(b, []byte(";")) && !bytes.HasPrefix(b, []byte("# ")) &&
			(!bytes.HasPrefix(b, []byte("#")) || bytes.ContainsAny(line, `{}[]()"`)) {
			return b
		}
		b = rest
	}
}

// hasMaps reports whether a file consists of maps, possibly in a list, and whether they are JSON or
// Python literals.
func hasMaps(file []byte) (maps, json bool) {
	if inner := significant(bytes.TrimPrefix(file, []byte{'['})); bytes.HasPrefix(inner, []byte{'{'}) {
		file = inner
	}
	if !bytes.HasPrefix(file, []byte{'{'}) {
		return len(file) > 0 && strings.IndexByte("([#^", file[0]) >= 0, false
	}
	first := significant(file[1:])
	if len(first) == 0 || first[0] != '"' {
		return true, len(first) > 0 && first[0] == '\''
	}
	after := bytes.TrimLeft(first[scan.Extent(first):], " \t\r\n")
	return true, len(after) > 0 && after[0] == ':'
}

// magic matches the header of a raftcheck history.
var magic = regexp.MustCompile(`"format"\s*:\s*"` + history.Format + `"`)
