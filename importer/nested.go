package importer

import (
	"bytes"
	"slices"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// The operations of a JSON file can be in one or more lists nested in an object:
//
//	{"resourceSpans":[{"scopeSpans":[{"spans":[{"name":"GET",…},…]}]},…]}

// pathToOperations returns the names of the members that lead to the operations in a file that
// begins with head, or nil if the top-level objects are the operations. It picks the first list in
// which any object looks like an operation, or else the first top-level list with an unrecognised
// name.
func pathToOperations(head []byte) []string {
	file, rest := ednjson.ParsePrefix(head)
	if len(file) == 0 || file[0] != '{' {
		return nil
	}
	entries := ednjson.EntriesOf(file)
	top := factsIn(entries)
	if isWatch(entries) || top.hasStartAndEnd() || top.phaseField() != nil {
		return nil
	}
	// A single object that names a function may still be a wrapper around the operations.
	hasMoreObjects := len(bytes.TrimSpace(rest)) > 0
	if top.namesFunction() && hasMoreObjects {
		return nil
	}
	if path := searchOperations([][]byte{file}, nil); path != nil || top.namesFunction() {
		return path
	}
	for name, value := range ednjson.Members(file) {
		p := partOf(string(name))
		if (p == partUnknown || p == partIrrelevant) && bytes.HasPrefix(value, []byte("[{")) {
			return []string{string(name)}
		}
	}
	return nil
}

// columnsRule is a map rule that turns columns into rows, for tables as notebooks save them:
//
//	{"op":{"0":"put","1":"get"},"start":{"0":17,"1":18},…} or {"op":["put","get"],"start":[17,18],…}
const columnsRule = "(. as $all | [.[] | keys?] | max_by(length) | sort_by(tonumber? // .)[] " +
	"as $row | $all | map_values(.[$row]?))"

// hasColumns reports whether a file that begins with head is an object of columns; see
// [columnsRule].
func hasColumns(head []byte) bool {
	if !bytes.HasPrefix(formats.SkipComments(head), []byte{'{'}) {
		return false
	}
	file, _ := ednjson.ParsePrefix(head)
	columnCount := 0
	for _, column := range ednjson.Members(file) {
		for name, firstCell := range ednjson.Members(column) {
			indexedByRow := string(name) == "0" || column[0] == '['
			if indexedByRow && firstCell[0] != '{' {
				columnCount++
			}
			break
		}
	}
	return columnCount > 2 && factsIn(ednjson.EntriesOf(file)).hasStartAndEnd()
}

// searchOperations looks for a list of operations, first in the members of objects and then deeper.
func searchOperations(objects [][]byte, path []string) []string {
	inner := map[string][][]byte{}
	var names []string
	for _, object := range objects {
		for name, value := range ednjson.Members(object) {
			elements := [][]byte{value}
			if value[0] == '[' {
				elements = nil
				for _, element := range ednjson.Members(value) {
					elements = append(elements, element)
				}
			}
			formsList := value[0] == '[' || len(objects) > 1 // by itself, or across the objects
			if formsList && slices.ContainsFunc(elements, looksLikeOperation) {
				return append(path, string(name))
			}
			if inner[string(name)] == nil {
				names = append(names, string(name))
			}
			inner[string(name)] = append(inner[string(name)], elements...)
		}
	}
	for _, name := range names {
		if at := searchOperations(inner[name], append(slices.Clone(path), name)); at != nil {
			return at
		}
	}
	return nil
}

// looksLikeOperation reports whether an object looks like an operation.
func looksLikeOperation(object []byte) bool { return isOperation(ednjson.EntriesOf(object)) }

// isOperation reports whether entries look like an operation.
func isOperation(entries []ednjson.Entry) bool {
	record := factsIn(entries)
	return record.hasStartAndEnd() || record.phaseField() != nil || record.namesFunction()
}

// factsIn returns the facts of a record from a file whose format is not yet known.
func factsIn(entries []ednjson.Entry) facts { return new(field).factsOf(nil, entries) }

// namesFunction reports whether a record names a known function.
func (all facts) namesFunction() bool {
	return slices.ContainsFunc(all, func(f fact) bool {
		return f.part == partFunction && f.field.functionCount > 0
	})
}
