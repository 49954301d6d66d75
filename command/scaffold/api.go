package scaffold

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// AddAPI appends the requests of the descriptions to the system file at path, and leaves the rest
// of the file as it is. It returns a sentence about the draft.
func AddAPI(path string, descriptions []string) (summary string, _ error) {
	original, err := yamldoc.ReadText(path)
	if err != nil {
		return "", err
	}
	file, err := yamldoc.Parse(path, original)
	if err != nil {
		return "", err
	}
	const byHand = "without --system, init prints the draft"
	if file.Has("api") {
		return "", file.At("api").Errorf("the file has this section already; %s", byHand)
	}
	d, err := apidraft.From(descriptions, filepath.Dir(path))
	if err != nil {
		return "", err
	}
	text := strings.TrimRight(strings.ReplaceAll(original, "\r\n", "\n"), "\n") + "\n\n"
	if !file.Has("status") && !file.Has("get") {
		text += d.Status + "\n"
	}
	text += d.LoginKeys(file.Has("headers") || file.Has("options") || file.Has("init"))
	if added, err := yamldoc.Parse(path, text+d.Section); err != nil || !added.Has("api") {
		return "", fmt.Errorf("%s: the draft does not fit at the end of this file; %s", path, byHand)
	}
	return d.Summary, output.ReplaceText(path, original, text+d.Section)
}
