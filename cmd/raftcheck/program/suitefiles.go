package program

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/dirlock"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// thin compresses the valid runs of a store, except the last ones. All other runs are evidence, and
// stay as they are. So do runs that the user has copied or renamed.
func thin(storeDir string, keep int) error {
	entries, err := store.List(storeDir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		run, err := store.Open(storeDir, filepath.Join(storeDir, e.ID))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		var rep report.Report
		err = run.ReadJSON(store.ReportJSON, &rep)
		valid := rep.Verdict.String() == "valid" && rep.Failure == "" && !rep.Interrupted
		if err == nil && valid && rep.Run.ID == e.ID {
			if keep--; keep < 0 {
				errs = append(errs, run.Thin())
			}
		}
		errs = append(errs, run.Close())
	}
	return errors.Join(errs...)
}

func mergeCmd() *cobra.Command {
	var storeDir, out string
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Merge the parts of a suite that ran with --shard",
		Long: "Merge the parts of a suite that ran on several machines into one page, one\n" +
			"junit.xml, one summary and one exit code. DIR is the --out directory of a part, or\n" +
			"the store that contains it. If a part is missing, the suite is unknown. Keep the\n" +
			"merged suite.json for the next night: all parts need it.\n\n" + exit.Help,
		Example: "  raftcheck suite merge part-1 part-2 part-3 part-4 --out night",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return exit.Usagef("raftcheck suite merge part-*/", "merge requires the directories of the parts")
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
	parts, unreadable := partsInAll(dirs, out) // first, since out may be among them
	lock, err := results.Lock(out, dirlock.Exclusive)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := cmp.Or(unreadable, results.RetractSuite(out)); err != nil {
		return err
	}
	parts, notes := tonightsParts(parts)
	whole, err := report.Merge(parts)
	if err != nil {
		return exit.Usagef("raftcheck suite --shard 1/4 makes a part", "%w", err)
	}
	var only shard
	if only.Set(whole.Shard) == nil && only.of > 1 { // Merge returns a single part as it is
		whole.Shard = ""
		for i := 1; i <= only.of; i++ {
			if i != only.part {
				whole.Missing = append(whole.Missing, (&shard{i, only.of}).String())
			}
		}
	}
	whole.Notes = append(whole.Notes, notes...)
	save := func() error { return results.WriteSuite(out, whole) }
	return results.ExitError(whole, results.Publish(cmd.OutOrStdout(), out, whole, save))
}

// tonightsParts leaves out the parts of earlier nights, and returns a note for each. Such a part
// remains in the store of a machine that did not start tonight. It has another seed than a later
// part, and began nearer to the night that this part remembers than to the part itself.
func tonightsParts(all []*report.Suite) (parts []*report.Suite, notes []string) {
	for _, p := range all {
		earlier := slices.ContainsFunc(all, func(later *report.Suite) bool {
			return later.Seed != p.Seed && len(later.Nights) > 0 &&
				p.Began.Add(p.Took).Before(later.Began) &&
				p.Began.Sub(later.Nights[0].Began) < later.Began.Sub(p.Began)
		})
		if !earlier {
			parts = append(parts, p)
			continue
		}
		notes = append(notes, fmt.Sprintf("left out: part %s of %s UTC, which is from an earlier night",
			p.Shard, p.Began.UTC().Format(time.DateTime)))
	}
	return parts, notes
}

// partsInAll reads the parts in several directories, see [partsIn].
func partsInAll(dirs []string, out string) (parts []*report.Suite, err error) {
	for _, dir := range dirs {
		of, err := partsIn(dir, out)
		if err != nil {
			return nil, exit.Usagef("name the --out directory of the part, or the store", "%w", err)
		}
		parts = append(parts, of...)
	}
	return parts, nil
}

// partsIn reads the parts in a directory, or in its folder suite. It changes their links to start
// from out.
func partsIn(dir, out string) (all []*report.Suite, err error) {
	for _, at := range []string{dir, filepath.Join(dir, "suite")} {
		matches, _ := filepath.Glob(at) // for shells that do not expand patterns
		for _, dirs := range [][]string{partDirs(at), {at}, matches} {
			if all, err = readParts(dirs); err != nil || len(all) > 0 {
				for _, s := range all {
					follow(s, at, out)
				}
				return all, err
			}
		}
	}
	return nil, fmt.Errorf("there is no %s in %s", results.SuiteFile, dir)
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
	if link = results.RelativeLink(to, path); found && link != "" {
		link += "#" + anchor
	}
	return link
}
