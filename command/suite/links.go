package suite

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
)

// rebaseLinks converts the links of a suite, which are relative to the directory from, into links
// relative to the directory to. It removes links to missing files.
func rebaseLinks(s *suitereport.Suite, from, to string) {
	for i := range s.Runs {
		r := &s.Runs[i]
		if r.Link != "" {
			dir := filepath.Join(from, filepath.FromSlash(r.Link))
			if r.Link = rebaseLink(r.Link, from, to); r.Link != "" {
				replay := run.ReplayCommand(dir)
				if r.Attached || strings.Contains(r.Replay, " --known ") { // keep the flags
					replay = strings.Replace(r.Replay, run.ReplayCommand(r.Dir), replay, 1)
				}
				r.Dir, r.Replay = dir, replay
			}
		}
	}
	for i := range s.Plans {
		p := &s.Plans[i]
		file := filepath.Join(from, filepath.FromSlash(p.Link))
		if p.Link = rebaseLink(p.Link, from, to); p.Link != "" {
			p.File = file
		}
		p.Evidence = rebaseLink(p.Evidence, from, to)
	}
	for i := range s.Controls {
		s.Controls[i].Link = rebaseLink(s.Controls[i].Link, from, to)
	}
	for _, night := range s.Nights {
		for _, g := range night.Groups {
			for i := range g.Problems {
				g.Problems[i].Link = rebaseLink(g.Problems[i].Link, from, to)
			}
		}
	}
}

// rebaseLink converts a link relative to the directory from into a link relative to the directory
// to. It returns "" if the target is missing.
func rebaseLink(link, from, to string) string {
	file, anchor, found := strings.Cut(link, "#")
	path := filepath.Join(from, filepath.FromSlash(file))
	if _, err := os.Stat(path); err != nil || file == "" {
		return ""
	}
	if link = resultfiles.RelativeLink(to, path); found && link != "" {
		link += "#" + anchor
	}
	return link
}
