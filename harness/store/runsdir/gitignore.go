package runsdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// gitignoreHeader is the first line of a .gitignore that raftcheck wrote. It distinguishes that
// file from a .gitignore of the user.
const gitignoreHeader = "# Written by raftcheck. It hides this file and results, and no sources."

// gitignoreLines returns the lines of raftcheck's .gitignore.
func gitignoreLines() []string {
	const run = runGlob + "/"
	lines := []string{gitignoreHeader, "/.gitignore", ListFile, "/" + run, "/latest", "!/latest/",
		"/controls/" + run, "/doctor/" + run, "/doctor/latest", SumsFile}
	for _, p := range standardPatterns {
		lines = append(lines, "/"+p)
	}
	for _, p := range reportPatterns {
		lines = append(lines, "/explore/"+p, "/suite/"+p)
	}
	return lines
}

// HideResults writes a .gitignore for the results in a directory of runs, unless the user has a
// .gitignore there. If an earlier release wrote the file, HideResults adds the missing lines. That
// matters because Go stamps a build as modified if the repository has untracked files, which
// changes the digest of the program.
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
	if present[len(present)-1] != "" { // the file does not end with a newline
		missing = slices.Insert(missing, 0, "")
	}
	return appendText(path, strings.Join(missing, "\n")+"\n")
}

// isOwnGitignore reports whether [HideResults] wrote the file at path.
func isOwnGitignore(path string) bool {
	return filepath.Base(path) == ".gitignore" &&
		strings.HasPrefix(string(readHead(path)), gitignoreHeader)
}
