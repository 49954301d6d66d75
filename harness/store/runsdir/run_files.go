package runsdir

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// runFile matches exactly the paths that this or an earlier release writes in a run. A run with any
// other file is never removed, so a new file of a run must be added here.
var runFile = regexp.MustCompile(`^(` +
	`(config|schedule|job|timing|verdict|replays|planted-ops|planted-incident)\.json|` +
	`report\.(json|txt|md|html)|junit\.xml|violation\.svg|porcupine\.html|PLANTED\.txt|` +
	`(usage|core)\.jsonl|core-plan\.yaml|` +
	`(history\.jsonl|raftcheck\.log|nodes/n\d+\.(log|agent\.log|times))(\.zst)?|` +
	`nodes/n\d+\.(log\.new|inspect\.json|baseline\.tar\.gz|crash-\d+\.(txt|tar\.gz))|` +
	`nodes/[\w.-]+\.service\.log(\.zst)?|` +
	`coverage/(raftcheck-coverage\.json|coverage(-\d\d?)?\.out|llvm-[\w-]*\.profraw))$`)

// unfinishedName matches the temporary name under which a file is written, and captures its final
// name.
var unfinishedName = regexp.MustCompile(`^\.(.+)(?:\.tmp|-\d+)$`)

// isUnfinished reports whether name is the temporary name of a file that matches final. Such a file
// remains if raftcheck is killed while writing it.
func isUnfinished(name string, final *regexp.Regexp) bool {
	dir, base := path.Split(name)
	m := unfinishedName.FindStringSubmatch(base)
	return m != nil && final.MatchString(dir+m[1])
}

// contentsOf returns the relative paths of the files in a run, except for bookkeeping and temporary
// files. A directory that raftcheck did not create is listed with a trailing slash, and not
// entered.
func contentsOf(dir string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil, e.IsDir() && slices.Contains([]string{".", "nodes", "coverage"}, name):
			return err
		case e.IsDir():
			names = append(names, name+"/")
			return fs.SkipDir
		case !slices.Contains([]string{SumsFile, ListFile, originFile, "running"}, name) &&
			!isUnfinished(name, runFile):
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// Seal saves the checksums of the files of a run that has just ended, so that later edits can be
// detected. It skips files that the user has added. After an error the run has no checksums, like a
// run that was killed.
func Seal(dir string) error {
	names, err := contentsOf(dir)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !runFile.MatchString(name) })
	if err := Record(dir, names...); err != nil {
		return errors.Join(err, os.Remove(filepath.Join(dir, SumsFile)))
	}
	return nil
}

// isSealed reports whether dir is a sealed run, and name is a standard file of a run. A file whose
// name the user chose belongs to the user, even if raftcheck wrote it.
func isSealed(dir, name string) bool {
	return runFile.MatchString(name) && hasAny(dir, SumsFile) && IsRun(dir)
}

// Reseal records a file that the caller has just written, if it belongs to a sealed run in dir.
func Reseal(dir, name string) {
	if isSealed(dir, name) {
		_ = Record(dir, name) // at worst the run is never removed
	}
}

// IsEdited reports whether the user has changed or created a file of a sealed run in dir.
func IsEdited(dir, name string) bool {
	return isSealed(dir, name) && hasAny(dir, name) && !IsUnchanged(dir, name)
}

// hasOnlyRunFiles reports whether dir is a directory, and not a link, with only the unchanged files
// of a run. Killed runs and the runs of earlier releases are not sealed, so only their names count.
func hasOnlyRunFiles(dir string) bool {
	if !isDir(dir) {
		return false
	}
	isOwn := runFile.MatchString
	if recorded := readSums(dir); recorded.exists {
		isOwn = recorded.matches
	}
	names, err := contentsOf(dir)
	return err == nil && !slices.ContainsFunc(names, func(name string) bool { return !isOwn(name) })
}

// isDir reports whether path is a directory, and not a link to one.
func isDir(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir()
}
