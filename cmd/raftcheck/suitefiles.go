package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// suiteState is the file from which --resume continues, and which scripts read.
const suiteState = "suite.json"

// writeSuite writes all files of a suite. It is called after each run, so that they show the
// progress, and are never those of an earlier suite.
func writeSuite(dir string, s *report.Suite) error {
	s.Dir = dir
	var errs []error
	for _, f := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{"index.html", s.WriteHTML}, {"junit.xml", s.WriteJUnit}, {"summary.md", s.WriteMarkdown},
		{suiteState, s.WriteJSON},
	} {
		errs = append(errs, writeFile(filepath.Join(dir, f.name), f.write))
	}
	return errors.Join(errs...)
}

// maxSummary is the maximum size of a summary in bytes. GitHub drops a longer one as a whole.
const maxSummary = 1 << 20

// summarise appends to the summary of the job, if this is a GitHub workflow.
func summarise(write func(io.Writer) error) error {
	path := os.Getenv("GITHUB_STEP_SUMMARY")
	if path == "" || os.Getenv("GITHUB_ACTIONS") != "true" {
		return nil
	}
	var text bytes.Buffer
	if err := write(&text); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	there, err := f.Seek(0, io.SeekEnd)
	if err == nil {
		_, err = f.Write(firstLines(text.Bytes(), maxSummary-int(there)))
	}
	return errors.Join(err, f.Close())
}

// firstLines returns the first lines of a text that fit into room bytes. If it leaves lines out,
// the last line says so.
func firstLines(text []byte, room int) []byte {
	if len(text) <= room {
		return text
	}
	const more = "\nThe rest is too long for this page; summary.md among the artifacts has it.\n"
	end := bytes.LastIndexByte(text[:max(room-len(more), 0)], '\n') + 1
	if end == 0 {
		return nil
	}
	return append(text[:end:end], more...)
}

// thin compresses the valid runs of a store, except the last ones. All other runs are evidence, and
// stay as they are.
func thin(storeDir string, keep int) error {
	entries, err := store.List(storeDir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		run, err := store.Open(storeDir, e.ID)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		var rep report.Report
		err = run.ReadJSON(store.ReportJSON, &rep)
		if err == nil && rep.Verdict.String() == "valid" && rep.Failure == "" && !rep.Interrupted {
			if keep--; keep < 0 {
				errs = append(errs, run.Thin())
			}
		}
		errs = append(errs, run.Close())
	}
	return errors.Join(errs...)
}

// relative returns the link to path from a page in dir, or "" if there can be none.
func relative(dir, path string) string {
	from, noDir := filepath.Abs(dir)
	to, noPath := filepath.Abs(path)
	link, err := filepath.Rel(from, to)
	if errors.Join(noDir, noPath, err) != nil {
		return "" // a page works without it
	}
	return filepath.ToSlash(link)
}

func mergeCmd() *cobra.Command {
	var storeDir, out string
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Merge the parts of a suite that ran with --shard",
		Long: "Merge the parts of a suite that ran on several machines into one page, one\n" +
			"junit.xml, one summary and one exit code. DIR is the --out directory of a part, or\n" +
			"the store that contains it. If a part is missing, the suite is unknown. Keep the\n" +
			"merged suite.json for the next night: all parts need it.\n\n" + exitCodes,
		Example: "  raftcheck suite merge part-1 part-2 part-3 part-4 --out night",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage("raftcheck suite merge part-*/", "merge requires the directories of the parts")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				out = filepath.Join(storeDir, "suite")
			}
			return mergeSuite(cmd, args, out)
		},
	}
	storeFlag(cmd.Flags(), &storeDir)
	cmd.Flags().StringVar(&out, "out", "",
		"directory of the suite's files (default: suite in the store)")
	return cmd
}

// mergeSuite is `raftcheck suite merge` with parsed arguments.
func mergeSuite(cmd *cobra.Command, dirs []string, out string) error {
	var parts []*report.Suite
	for _, dir := range dirs {
		of, err := partsIn(dir, out)
		if err != nil {
			return usage("name the --out directory of the part, or the store", "%w", err)
		}
		parts = append(parts, of...)
	}
	files := &suiteFiles{out: out}
	if err := files.hold(out, lockExclusive); err != nil {
		return err
	}
	defer files.close()
	whole, err := report.Merge(parts)
	if err != nil {
		return usage("raftcheck suite --shard 1/4 makes a part", "%w", err)
	}
	return endOfSuite(whole, files.publish(cmd.OutOrStdout(), whole))
}

// partsIn reads the parts in a directory, or in its folder suite. It changes their links to start
// from out.
func partsIn(dir, out string) (all []*report.Suite, err error) {
	for _, at := range []string{dir, filepath.Join(dir, "suite")} {
		for _, pattern := range []string{filepath.Join(at, suiteParts, "*"), at} {
			if all, err = readParts(pattern); err != nil || len(all) > 0 {
				for _, s := range all {
					follow(s, at, out)
				}
				return all, err
			}
		}
	}
	return nil, fmt.Errorf("there is no %s in %s", suiteState, dir)
}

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
	if link = relative(to, path); found && link != "" {
		link += "#" + anchor
	}
	return link
}
