// Package runsdir distinguishes raftcheck's files in a directory of runs from the user's, and
// removes runs.
//
// The name of the directory is not enough: the default is "store", where many projects also keep
// source code. Runs and the link to the latest run are recognized by their names and contents. For
// all other files there is a list in their directory, see [Claim]. That is enough to leave a file
// out of a build. To be removed, it must also have the content that raftcheck wrote, see
// [SumsFile].
package runsdir

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// runPattern matches the name of a run's directory, which begins with the run's start time.
const runPattern = `\d{8}T\d{6}Z-[a-z0-9-]+-[0-9a-f]{16}(?:-\d{1,4}\b)?`

var (
	runName  = regexp.MustCompile(`^` + runPattern + `$`)
	runNames = regexp.MustCompile(runPattern)
)

// StartTime returns the start of the run with that name, to the second. It reports false for a name
// that raftcheck gives to no run.
func StartTime(name string) (time.Time, bool) {
	if !runName.MatchString(name) {
		return time.Time{}, false
	}
	const layout = "20060102T150405Z"
	t, err := time.Parse(layout, name[:len(layout)])
	return t, err == nil
}

// NamesIn returns the names of the runs that a text mentions.
func NamesIn(text []byte) []string { return runNames.FindAllString(string(text), -1) }

// IsRun reports whether dir holds a run, under any name, or a run that is being created or removed.
func IsRun(dir string) bool {
	return hasAny(dir, "raftcheck.log", "raftcheck.log.zst") && hasAny(dir, "nodes", "config.json") ||
		runName.MatchString(filepath.Base(dir)) && hasAny(dir, "nodes")
}

// IsOriginal reports whether dir is a run that the user has not renamed, copied or changed.
// The run need not have a report.
func IsOriginal(dir string) bool {
	name, id := filepath.Base(dir), idOf(dir)
	return runName.MatchString(name) && (id == "" || id == name) && hasOnlyRunFiles(dir)
}

// idOf returns the name that the run in dir was given, or "" if it has recorded none.
func idOf(dir string) string {
	var header struct{ Run string }
	if decodeFirst(filepath.Join(dir, "history.jsonl"), &header); header.Run != "" {
		return header.Run
	}
	var report struct{ Run struct{ ID string } } // the history may be compressed
	decodeFirst(filepath.Join(dir, "report.json"), &report)
	return report.Run.ID
}

// decodeFirst decodes the first JSON value in a file. It ignores a missing or damaged file.
func decodeFirst(path string, into any) {
	if f, err := os.Open(path); err == nil {
		defer f.Close()
		_ = json.NewDecoder(f).Decode(into) // a damaged file says nothing
	}
}

// Remove deletes the run in dir, unless the user has edited it or added to it. It first removes
// [Latest] if that points to the run, so that no dangling link remains even if the process is
// killed.
func Remove(dir string) error {
	if !hasOnlyRunFiles(dir) {
		return nil
	}
	latest := filepath.Join(filepath.Dir(dir), Latest)
	if LatestRun(latest) == filepath.Base(dir) {
		if err := RemoveLatest(latest); err != nil {
			return err
		}
	}
	return os.RemoveAll(dir)
}

// readHead returns the first 512 bytes of a regular file, or nil if the file cannot be read.
func readHead(path string) []byte {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 512)) // what was read is enough
	return text
}

// hasAny reports whether dir has an entry with any of the names.
func hasAny(dir string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	})
}
