package importer

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer/internal/forms"
	"github.com/raftcheck/raftcheck/harness/internal/scan"
)

// headSize is how many bytes of a file are examined to detect its format.
const headSize = 1 << 16

// open detects the format of a file. It reads a raftcheck history directly and returns no records
// for it.
func (r *reader) open(in io.Reader) (records, error) {
	text, err := decodedText(in)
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
	rest := skipComments(head)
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
	case r.out.fields == "" && isJepsenJSONLog(head):
		r.out.Form, from = "Jepsen's log as JSON", newJepsenJSONLogReader(text, r.skipLine)
	case json:
		var path []string
		if r.out.fields == "" {
			path = pathTo(head)
		}
		objects := forms.NewJSONReader(text, path...)
		objects.OnSkip = r.doubtUnreadMember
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

// skipComments skips leading white space, commas and comments. A comment begins with a semicolon
// or, as above some tables, with #. A # line with brackets or quotes may be an EDN tag instead.
func skipComments(b []byte) []byte {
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
	if inner := skipComments(bytes.TrimPrefix(file, []byte{'['})); bytes.HasPrefix(inner,
		[]byte{'{'}) {
		file = inner
	}
	if !bytes.HasPrefix(file, []byte{'{'}) {
		return len(file) > 0 && strings.IndexByte("([#^", file[0]) >= 0, false
	}
	first := skipComments(file[1:])
	if len(first) == 0 || first[0] != '"' {
		return true, len(first) > 0 && first[0] == '\''
	}
	after := bytes.TrimLeft(first[scan.Extent(first):], " \t\r\n")
	return true, len(after) > 0 && after[0] == ':'
}

// magic matches the header of a raftcheck history.
var magic = regexp.MustCompile(`"format"\s*:\s*"` + history.Format + `"`)
