package suite

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/harness/report"
)

// follow changes links that are relative to one directory so that they are relative to another. It
// removes links to missing files.
func follow(s *report.Suite, from, to string) {
	for i := range s.Runs {
		r := &s.Runs[i]
		if r.Link != "" {
			dir := filepath.Join(from, filepath.FromSlash(r.Link))
			if r.Link = relink(r.Link, from, to); r.Link != "" {
				r.Dir = dir
			}
		}
	}
	for _, night := range s.Nights {
		for _, g := range night.Groups {
			for i := range g.Problems {
				g.Problems[i].Link = relink(g.Problems[i].Link, from, to)
			}
		}
	}
}

// relink converts a link relative to the directory from into one relative to the directory to. It
// returns "" if the target is missing.
func relink(link, from, to string) string {
	file, anchor, found := strings.Cut(link, "#")
	path := filepath.Join(from, filepath.FromSlash(file))
	if _, err := os.Stat(path); err != nil || file == "" {
		return ""
	}
	if link = results.RelativeLink(to, path); found && link != "" {
		link += "#" + anchor
	}
	return link
}
