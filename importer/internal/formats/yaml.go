package formats

import (
	"bytes"
	"fmt"
	"io"
	"regexp"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// yamlList matches an object in a YAML list.
var yamlList = regexp.MustCompile(`(?m)^(?:---\n)?[ ]*- +(?:\{|[\w"'-]+:(?:\s|$))`)

// isYAML reports whether a file is YAML with a list of objects. It must begin with the list or with
// the name of a member.
func isYAML(file []byte) bool {
	begin, _, _ := bytes.Cut(file, []byte{'\n'})
	hasHeader := bytes.HasPrefix(begin, []byte("---")) || bytes.HasPrefix(begin, []byte("%YAML"))
	isItemOrMember := bytes.HasPrefix(begin, []byte("- ")) || bytes.Contains(begin, []byte{':'})
	return (hasHeader || isItemOrMember) && yamlList.Match(file)
}

// fromYAML converts a YAML file to JSON, keeping each object on its original line.
func fromYAML(in io.Reader) (io.Reader, error) {
	const maxBytes = ednjson.MaxForm // parsing needs 150 times the size of the text in memory
	text, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxBytes {
		return nil, &Error{Text: fmt.Sprintf("it is larger than %d MiB, which is %v; convert the "+
			"history to JSON Lines", maxBytes>>20, yamldoc.ErrLimit)}
	}
	all, err := yamldoc.ParseAll("YAML", string(text))
	if err != nil {
		return nil, &Error{Text: err.Error()}
	}
	return bytes.NewReader(yamldoc.JSONLines(all)), nil
}
