package importer

import (
	"os"
	"path/filepath"
)

// Find returns the path of the history in another tool's run directory, or in its latest run. It
// returns "" for a raftcheck run directory, and [ErrUnknown] if there is no history.
func Find(dir string) (string, error) {
	for _, ours := range []string{"history.jsonl", "history.jsonl.zst"} {
		if isFile(filepath.Join(dir, ours)) {
			return "", nil
		}
	}
	for _, run := range []string{"", "latest"} {
		for _, name := range []string{
			"history.edn", "history.txt", "history.json", "operations.json", "jepsen.log",
		} {
			for _, packed := range []string{"", ".gz", ".zst"} {
				if path := filepath.Join(dir, run, name+packed); isFile(path) {
					return path, nil
				}
			}
		}
	}
	all, err := filepath.Glob(filepath.Join(dir, "client-*", "operations.json"))
	if err != nil || len(all) == 0 {
		return "", &Error{Text: "there is no history in " + dir, Kind: ErrUnknown, hint: hintForms()}
	}
	return all[0], nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
