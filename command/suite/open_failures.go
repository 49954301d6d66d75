package suite

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// openFolder is the folder of the output directory that has a list of open failures for each suite
// file.
const openFolder = "open"

// failuresFile is the file with the open failures of one suite. The caller of its methods holds the
// lock of the output directory, or of its shards.
type failuresFile struct {
	out   string
	suite string // the path of the suite file, from the current directory if it is below that
}

func failuresFileOf(out, suite string) failuresFile {
	if link := resultfiles.RelativeLink(".", suite); filepath.IsLocal(link) {
		suite = link
	}
	return failuresFile{out, filepath.ToSlash(filepath.Clean(suite))}
}

func (f failuresFile) path() string {
	name := regression.NameFor(strings.TrimSuffix(path.Base(f.suite), path.Ext(f.suite)))
	sum := sha256.Sum256([]byte(f.suite))
	return filepath.Join(f.out, openFolder, fmt.Sprintf("%s-%x.json", name, sum[:3]))
}

// damagedPath is where a list that cannot be read is put.
func (f failuresFile) damagedPath() string { return f.path() + ".damaged" }

// moveDamaged moves the list to [failuresFile.damagedPath]. A file that is already there gets a
// number, since it may have other failures.
func (f failuresFile) moveDamaged() error {
	for n := 1; exists(f.damagedPath()); n++ {
		if older := fmt.Sprintf("%s.%d.damaged", f.path(), n); !exists(older) {
			if err := os.Rename(f.damagedPath(), older); err != nil {
				return err
			}
		}
	}
	return os.Rename(f.path(), f.damagedPath())
}

// maxFailuresFileBytes limits how much of a [failuresFile] is read.
const maxFailuresFileBytes = 64 << 20

// readOpenFailures reads the list at path. Its error is [fs.ErrNotExist] if there is none.
func readOpenFailures(path string) (*night.OpenFailures, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var l night.OpenFailures
	err = json.NewDecoder(io.LimitReader(file, maxFailuresFileBytes)).Decode(&l)
	if err := fileformat.Check(l.Schema, night.OpenFailuresSchema); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err == nil && l.Schema < 1 {
		err = errors.New("it has no version")
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged (%w)", path, err)
	}
	return &l, nil
}

// update changes the list, and writes it. A list that is damaged is moved away, so that later
// nights work. The result lost is then a message that says what happened and how to recover.
func (f failuresFile) update(change func(*night.OpenFailures)) (lost string, err error) {
	l, err := readOpenFailures(f.path())
	if errors.Is(err, fileformat.ErrNewer) {
		return "", err
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		lost = fmt.Sprintf("open failures may be lost: %v, and was renamed to %s. To recover, restore "+
			"it from an earlier night, or copy the files of open failures from %s to your regression "+
			"files", err,
			filepath.Base(f.damagedPath()), filepath.Join(f.out, plansFolder))
		if err := f.moveDamaged(); err != nil {
			return lost, err
		}
	}
	if l == nil {
		l = &night.OpenFailures{Schema: night.OpenFailuresSchema, Open: []night.SavedPlan{}}
	}
	l.Suite = f.suite
	change(l)
	return lost, output.SaveState(f.path(), l)
}

// recordOpenFailures writes the open failures of a night, which may be in progress, to the list of
// its suite. If the list was damaged, it sets s.Lost, so that the night cannot pass. Only a suite
// that has had a search or a running cluster has a list.
func recordOpenFailures(out string, s *suitereport.Suite) error {
	tonight := &s.Results
	if !tonight.TracksPlans() || s.File == exploreFile {
		return nil
	}
	lost, err := failuresFileOf(out, s.File).update(func(l *night.OpenFailures) { l.Record(tonight) })
	s.Lost = cmp.Or(s.Lost, lost)
	return err
}

// recordLast adds the open failures in last, the previous suite.json, to the list of its suite,
// since a new machine may have only that file. If last belongs to another suite whose list is
// damaged, it does nothing, so that the next night of that suite reports the damage. lost is as for
// [failuresFile.update].
func (f failuresFile) recordLast(last *suitereport.Suite) (lost string, err error) {
	if last == nil {
		return "", nil
	}
	other := failuresFileOf(f.out, last.File)
	if _, err := readOpenFailures(other.path()); other != f && err != nil &&
		!errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	last.Lost = "" // that was reported with the last night
	err = recordOpenFailures(f.out, last)
	return last.Lost, err
}

// open returns the open failures for a new night, after recording the last night. A suite file that
// no longer exists may have been renamed, so open also takes over those of its failures for which
// wanted returns true.
func (f failuresFile) open(
	last *suitereport.Suite, wanted func(night.SavedPlan) bool,
) (l *night.OpenFailures, lost string, err error) {
	if lost, err = f.recordLast(last); err != nil {
		return nil, lost, err
	}
	orphans := f.orphans()
	lostInUpdate, err := f.update(func(list *night.OpenFailures) {
		l = list
		for _, orphan := range orphans {
			list.TakeOver(orphan, wanted)
		}
	})
	for _, orphan := range orphans {
		if err == nil { // otherwise the failures would be in neither list
			err = output.SaveState(failuresFile{f.out, orphan.Suite}.path(), orphan)
		}
	}
	return l, cmp.Or(lost, lostInUpdate), err
}

// orphans returns the other lists that have open failures, but no suite file.
func (f failuresFile) orphans() []*night.OpenFailures {
	return slices.DeleteFunc(openFailuresIn(f.out), func(l *night.OpenFailures) bool {
		return l.Suite == f.suite || len(l.Open) == 0 || exists(filepath.FromSlash(l.Suite))
	})
}

// openFailuresIn returns the lists of an output directory that can be read.
func openFailuresIn(out string) (all []*night.OpenFailures) {
	entries, _ := os.ReadDir(filepath.Join(out, openFolder)) // there may be no list yet
	for _, e := range entries {
		path := filepath.Join(out, openFolder, e.Name())
		if l, err := readOpenFailures(path); err == nil && (failuresFile{out, l.Suite}).path() == path {
			all = append(all, l)
		}
	}
	return all
}

// loadOpenFailures gives a night the plans of its open failures.
func (s *suite) loadOpenFailures() error {
	f := failuresFileOf(s.opts.Out, s.summary.File)
	unlock, err := s.dir.lockShards()
	if err != nil {
		return err
	}
	defer unlock()
	switch {
	case s.opts.Resume:
		if l, err := readOpenFailures(f.path()); err == nil {
			s.summary.Plans = slices.DeleteFunc(s.summary.Plans,
				func(p night.SavedPlan) bool { return l.ClosedAfter(p, s.summary.Began) })
		}
		return nil
	case s.dir.joined: // the first of tonight's shards has loaded them
		return nil
	case len(s.searches)+len(s.replayers) == 0 && !exists(f.path()):
		s.summary.Plans = nil
		if _, err := f.recordLast(s.dir.last); err != nil || !exists(f.path()) {
			s.noteOrphans(f)
			return err // the suite has never searched
		}
	}
	if s.dir.lastErr != nil && !exists(f.path()) {
		s.summary.Lost = fmt.Sprintf("open failures may be lost: %v. To recover, restore that file "+
			"from an earlier night", s.dir.lastErr)
	}
	isNew := !exists(f.path()) // its systems may have been renamed together with the file
	if isNew && s.dir.lastErr == nil && s.dir.last == nil {
		s.reportNoEarlierNight()
	}
	l, lost, err := f.open(s.dir.last,
		func(p night.SavedPlan) bool { return isNew || s.searchOf(p.System) != nil })
	if err != nil {
		return err
	}
	s.summary.Lost, s.summary.Plans = cmp.Or(lost, s.summary.Lost), l.Open
	s.noteClosures(l)
	s.noteOrphans(f)
	if s.summary.Lost == "" && exists(f.damagedPath()) {
		s.addNote("an earlier night may have lost open failures; delete %s once you have "+
			"checked for them", f.damagedPath())
	}
	return nil
}

// earlierNightsVariable is "true" if the CI job knows that this night is not the first. A machine
// that has lost all state cannot tell that by itself.
const earlierNightsVariable = "RAFTCHECK_EARLIER_NIGHTS"

// reportNoEarlierNight handles an output directory without the state of an earlier night.
func (s *suite) reportNoEarlierNight() {
	out := filepath.ToSlash(s.opts.Out)
	if os.Getenv(earlierNightsVariable) != "true" {
		s.addNote("%s has no earlier night; if this is not the first, its open failures were lost", out)
		return
	}
	s.summary.Lost = fmt.Sprintf("open failures may be lost: this job has run before, but %s has no "+
		"earlier night. To recover, restore %s and %s/ from the last night's artifact. If there was "+
		"no such night, or it had no open failure, the next night can be valid", out,
		resultfiles.SuiteFile, openFolder)
}

// reviewPlans gives each open failure the command that closes it, and blocks the plans of systems
// that the suite no longer searches.
func (s *suite) reviewPlans() {
	for i := range s.summary.Plans {
		p := &s.summary.Plans[i]
		p.Close = s.closeCommand(*p)
		if p.IsOpenElsewhere(s.summary.Branch) {
			s.addNote("%s stays open until nights on %s prove its fix; if a branch is gone, run: %s",
				fullDisplayName(*p), strings.Join(p.Branches, " and "), p.Close)
		}
		if !s.tracksPlansOf(p.System) {
			p.Blocked = "the suite no longer searches a system named " + p.System
		} else if s.searchOf(p.System) != nil { // a resumed night tries the plan again
			p.Blocked = ""
		}
	}
}

// noteOrphans adds a note for each open failure that no suite has taken over.
func (s *suite) noteOrphans(f failuresFile) {
	for _, l := range f.orphans() {
		for _, p := range l.Open {
			s.addNote("%s is open in %s, which no longer exists; restore that file, or run: %s",
				fullDisplayName(p), l.Suite, s.closeCommand(p))
		}
	}
}

// noteClosures adds a note for each failure that was closed since the last night.
func (s *suite) noteClosures(l *night.OpenFailures) {
	for _, c := range l.Closed {
		if nights := s.summary.Nights; len(nights) == 0 || c.At.After(nights[0].Began) {
			s.addNote("%s: %s was closed by hand on %s: %s", c.System, failure.DisplayNameOf(c.Failure),
				c.At.UTC().Format(time.DateOnly), c.Reason)
		}
	}
}
