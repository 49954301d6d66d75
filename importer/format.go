package importer

import (
	"cmp"
	"errors"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// open detects the format of a file. It reads a raftcheck history directly and returns no records
// for it.
func (r *reader) open(in io.Reader) (formats.Records, error) {
	file, err := formats.Open(in, formats.Options{
		HasFieldsRule: r.out.fieldsRule != "", WholeLines: strings.Contains(r.out.fieldsRule, ".line"),
		IsFieldName: func(name string) bool { return partOf(name) != partUnknown },
		IsOperation: isOperation, PathToOperations: pathToOperations, HasColumns: hasColumns,
		SkipLine: r.skipLine, SkipMember: r.checkUnreadMember,
	})
	r.out.Form = cmp.Or(file.Format, r.out.Form)
	r.out.History = cmp.Or(file.History, r.out.History)
	if file.Columns {
		r.out.fieldsRule = columnsRule
	}
	return file.Records, formatError(err)
}

// formatError converts an error of package formats to an [Error]. It returns other errors
// unchanged.
func formatError(err error) error {
	if errors.Is(err, formats.ErrUnknown) {
		return &Error{Text: ErrUnknown.Error(), Kind: ErrUnknown, hint: formatsHint()}
	}
	if e, ok := errors.AsType[*formats.Error](err); ok {
		return &Error{Line: e.Line, Text: e.Text, hint: e.Hint}
	}
	return err
}

// formatsHint lists the supported formats.
func formatsHint() string {
	return "supported formats: a raftcheck run or its history.jsonl; Jepsen's history.edn and " +
		"history.txt, or the directory with them; the same operations as JSON or JSON Lines; " +
		"operations.json of etcd's robustness tests; porcupine logs; tables; YAML; all plain, zip, " +
		"gzip or zstd; and any other text, line by line, with a pattern that names the fields: --map " +
		`'end=.time fields=(.line | capture("^(?<time>\\S+) (?<op>GET|PUT) (?<took>\\w+)"))'`
}
