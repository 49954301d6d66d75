package runsdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// gitignoreHeader tells raftcheck's .gitignore from the user's.
const gitignoreHeader = "# Written by raftcheck. It hides this file and results, and no sources."

// gitignoreLines returns the lines of raftcheck's .gitignore.
func gitignoreLines() []string {
	const run = runGlob + "/"
	lines := []string{gitignoreHeader, "/.gitignore", ListFile, "/" + run, "/latest", "!/latest/",
		"/controls/" + run, "/doctor/" + run, "/doctor/latest", SumsFile}
	for _, p := range usualPatterns {
		lines = append(lines, "/"+p)
	}
	for _, p := range reportPatterns {
		lines = append(lines, "/explore/"+p, "/suite/"+p)
	}
	return lines
}

// HideResults writes a .gitignore for the results in a directory of runs, unless the user has such
// a file there. It adds the lines that the file of an earlier release lacks, since an untracked
// file marks a Go program as modified, and so changes its digest.
func HideResults(dir string) error {
	path := filepath.Join(dir, ".gitignore")
	if hasAny(dir, ".gitignore") && !isOwnGitignore(path) {
		return nil
	}
	old, _ := os.ReadFile(path) // there may be no file
	present := strings.Split(string(old), "\n")
	missing := slices.DeleteFunc(gitignoreLines(),
		func(line string) bool { return slices.Contains(present, line) })
	if len(missing) == 0 {
		return nil
	}
	if present[len(present)-1] != "" { // the last line has no end
		missing = slices.Insert(missing, 0, "")
	}
	return appendText(path, strings.Join(missing, "\n")+"\n")
}

// isOwnGitignore reports whether [HideResults] wrote the file at path.
func isOwnGitignore(path string) bool {
	return filepath.Base(path) == ".gitignore" &&
		strings.HasPrefix(string(head(path)), gitignoreHeader)
}
