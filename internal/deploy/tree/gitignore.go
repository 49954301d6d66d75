package tree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// gitignoreHeader tells raftcheck's .gitignore from the user's.
const gitignoreHeader = "# Written by raftcheck. It hides this file and results, and no sources.\n"

// resultPatterns name results exactly, since the directory and its folders may have sources too,
// now or later. RUN stands for the name of a run, and HEX for a checksum.
const resultPatterns = `/.gitignore
/RUN/
/latest
!/latest/
/hunt.json
/scenarios.json
/bisect/*/HEX/
/compare/compare.json
/compare/junit.xml
/compare/summary.md
/controls/RUN/
/controls/controls.json
/controls/junit.xml
/doctor/RUN/
/doctor/latest
/replays/RUN.json
`

// HideResults writes a .gitignore for the results in a directory of runs, unless the directory has
// such a file.
func HideResults(dir string) error {
	f, err := os.OpenFile(filepath.Join(dir, ".gitignore"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	var text strings.Builder
	text.WriteString(gitignoreHeader + resultPatterns)
	for _, folder := range []string{"/explore/", "/suite/"} {
		for _, name := range []string{"index.html", "junit.xml", "summary.md", "suite.json",
			"suite.earlier.json", "parts/*-of-*/", "plans/*.yaml"} {
			text.WriteString(folder + name + "\n")
		}
	}
	_, err = strings.NewReplacer("RUN", "2???????T??????Z-*", "HEX", strings.Repeat("[0-9a-f]", 8)).
		WriteString(f, text.String())
	return errors.Join(err, f.Close())
}

// isOwnGitignore reports whether [HideResults] wrote the file at path.
func isOwnGitignore(path string) bool {
	if filepath.Base(path) != ".gitignore" {
		return false
	}
	text, _ := os.ReadFile(path) // an unreadable file is not a result
	return strings.HasPrefix(string(text), gitignoreHeader)
}
