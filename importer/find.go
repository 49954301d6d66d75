package importer

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Find returns the path of the history in another tool's run directory, or in its latest run. It
// returns "" for a raftcheck run directory, and [ErrUnknown] if there is no history.
func Find(dir string) (string, error) {
	for _, name := range []string{"history.jsonl", "history.jsonl.zst"} {
		if isFile(filepath.Join(dir, name)) {
			return "", nil
		}
	}
	for _, run := range []string{"", "latest"} {
		for _, name := range []string{
			"history.edn", "history.txt", "history.json", "operations.json", "jepsen.log",
		} {
			for _, extension := range []string{"", ".gz", ".zst"} {
				if path := filepath.Join(dir, run, name+extension); isFile(path) {
					return path, nil
				}
			}
		}
	}
	all, err := filepath.Glob(filepath.Join(dir, "client-*", "operations.json"))
	if err != nil || len(all) == 0 {
		return "", &Error{Text: "there is no history in " + dir, Kind: ErrUnknown, hint: formatsHint()}
	}
	return all[0], nil
}

// FindFiles returns the files of a directory that has no subdirectories, such as a directory with a
// file for each client, for [ReadFiles]. Hidden files do not count. The error is [ErrUnknown] if
// there are no files.
func FindFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var files []string
	for _, e := range entries {
		switch path := filepath.Join(dir, e.Name()); {
		case strings.HasPrefix(e.Name(), "."):
		case isFile(path):
			files = append(files, path)
		default:
			return nil, &Error{Kind: ErrUnknown, Text: fmt.Sprintf("%s has no history file with a "+
				"standard name, and %s is not a file", dir, path), hint: "name the files of the history"}
		}
	}
	if files == nil {
		return nil, &Error{Text: "there is no history in " + dir, Kind: ErrUnknown, hint: formatsHint()}
	}
	return files, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
