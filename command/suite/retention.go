package suite

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/command/suite/internal/retention"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/night"
)

// retentionRule is the value of the key retention.
type retentionRule struct {
	// nights is the number of nights whose runs stay, including tonight; 0 for no limit.
	nights int
	// sizeBytes is the size that the runs may take; 0 for no limit.
	sizeBytes int64
}

// maxRetainedNights is the limit of retention.nights. A suite remembers when these nights began.
const maxRetainedNights = 14

// readRetention reads the key retention.
func (sf *suiteFile) readRetention(setting yamldoc.Value) error {
	var value struct {
		Nights *int    `json:"nights"`
		Size   *string `json:"size"`
	}
	const want = "want nights, size or both, such as {nights: 7, size: 500MB}"
	if !setting.IsMap() {
		return setting.Errorf(want)
	}
	if err := setting.Decode(&value); err != nil {
		return err
	}
	if value.Nights == nil && value.Size == nil {
		return setting.Errorf(want)
	}
	sf.retention = &retentionRule{}
	if n := value.Nights; n != nil {
		sf.retention.nights = *n
		if *n < 1 || *n > maxRetainedNights {
			return setting.At("nights").Errorf("%d: want 1 to %d; to keep more nights, set only \"size\"",
				*n, maxRetainedNights)
		}
	}
	if text := value.Size; text != nil {
		if sf.retention.sizeBytes = parseSize(*text); sf.retention.sizeBytes == 0 {
			return setting.At("size").Errorf("%q: want a positive size with a unit, such as 500MB or 2GiB",
				*text)
		}
	}
	return nil
}

var sizePattern = regexp.MustCompile(`^(\d+(?:\.\d+)?) ?([KMGT])(I?)B$`)

// parseSize returns the bytes of a size such as 500MB or 1.5GiB, or 0 for any other text.
func parseSize(text string) int64 {
	m := sizePattern.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return 0
	}
	base := 1000.0
	if m[3] != "" {
		base = 1024
	}
	n, _ := strconv.ParseFloat(m[1], 64) // the pattern has checked it
	return int64(min(n*math.Pow(base, float64(strings.Index("KMGT", m[2])+1)), 1<<62))
}

// applyRetention removes old runs and plans if the suite file asks for that, and the links to those
// runs. Call it before the reports are written. A failure is a note, and does not fail the night.
func (s *suite) applyRetention() {
	_ = retention.Register(s.opts.Store, s.opts.Out) // a full disk fails later writes too
	if s.file == nil || s.file.retention == nil {
		return
	}
	rule := s.file.retention
	if s.dir.lastErr != nil || s.summary.Lost != "" {
		s.addNote("retention removed nothing, because the open failures are not known")
		return
	}
	limits := retention.Limits{NightStart: s.summary.Began, SizeBytes: rule.sizeBytes}
	for _, shard := range s.shardsInDirectory() {
		if shard.Began.Before(limits.NightStart) {
			limits.NightStart = shard.Began
		}
	}
	if earlier := rule.nights - 1; earlier == 0 {
		limits.OldestNightStart = limits.NightStart
	} else if earlier > 0 && earlier <= len(s.summary.Nights) {
		limits.OldestNightStart = s.summary.Nights[earlier-1].Began
	}
	protected := s.protectedPaths()
	res, err := retention.Prune(s.opts.Store, s.opts.Out, limits, protected)
	if s.file.search != nil { // without a search, the suite does not know its saved plans
		err = errors.Join(err, retention.PrunePlans(s.opts.Out, limits.NightStart, protected))
	}
	dropDeadLinks(s.summary, s.opts.Out)
	if res.Removed > 0 {
		fmt.Fprintf(s.env.Stderr, "retention: removed %.1f MB of old runs; %.1f MB remain\n",
			float64(res.FreedBytes)/1e6, float64(res.LeftBytes)/1e6)
	}
	if err != nil {
		s.addNote("retention could not remove everything: %v", err)
	} else if rule.sizeBytes > 0 && res.LeftBytes > rule.sizeBytes {
		s.addNote("the runs take %.1f MB, more than retention allows, because tonight's runs and the "+
			"evidence of open failures are never removed", float64(res.LeftBytes)/1e6)
	}
}

// protectedPaths returns the runs and files that retention must not remove.
func (s *suite) protectedPaths() []string {
	paths := s.namedPaths()
	for _, shard := range append(s.shardsInDirectory(), s.summary) {
		paths = append(paths, evidenceOf(&shard.Results, s.opts.Out)...)
	}
	for _, l := range openFailuresIn(s.opts.Out) { // other suites may share the directory
		paths = append(paths, evidenceOf(&night.Results{Plans: l.Open}, s.opts.Out)...)
	}
	if last := s.dir.last; last != nil && s.opts.Shard.index > 1 { // only the first shard has controls
		paths = append(paths, evidenceOf(&night.Results{Controls: last.Controls}, s.opts.Out)...)
	}
	return paths
}

// namedPaths returns the files that the suite file names. They may be in a run, among the builds of
// a bisection, or among the plans.
func (s *suite) namedPaths() (paths []string) {
	add := func(cfg config.Config) {
		paths = append(paths, cfg.Plan, cfg.Binary, cfg.UpgradeTo)
	}
	for _, r := range s.allRuns {
		add(r.spec.Config)
	}
	for _, x := range s.searches {
		add(x.Space.Base)
	}
	if s.file != nil {
		paths = append(paths, s.file.regressions...)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// shardsInDirectory returns tonight's shards that share the directory, perhaps including this
// shard.
func (s *suite) shardsInDirectory() []*suitereport.Suite {
	if s.dir.shardDir == "" {
		return nil
	}
	shards, _ := readShards(shardDirs(s.opts.Out)) // a damaged shard counts as missing
	return shards
}

// evidenceOf returns the paths that a suite with its reports in out still needs: the latest run of
// each open failure and of each control, and the files of its saved plans. Tonight's runs stay in
// any case.
func evidenceOf(s *night.Results, out string) (paths []string) {
	add := func(link string) {
		if file, _, _ := strings.Cut(link, "#"); file != "" {
			paths = append(paths, filepath.Join(out, filepath.FromSlash(file)))
		}
	}
	for _, c := range s.Controls {
		add(c.Link)
	}
	for _, p := range s.Plans {
		add(p.Evidence)
		paths = append(paths, filepath.Join(out, plansFolder, filepath.Base(p.File)))
	}
	failures, seen := s.Failures(), map[failureKey]bool{}
	for _, night := range s.Nights { // the latest first
		for _, g := range night.Groups {
			for _, p := range g.Problems {
				key := failureKey{g.System, p.Failure}
				// A shard does not know the state of failures that belong to other shards, so it keeps the
				// evidence of every failure.
				if p.Link != "" && !seen[key] && (s.Shard != "" || awaitsFix(failures, key)) {
					seen[key] = true
					add(p.Link)
				}
			}
		}
	}
	return paths
}

// awaitsFix reports whether a failure is open, and none of tonight's runs is evidence of it.
func awaitsFix(all []night.Failure, key failureKey) bool {
	return slices.ContainsFunc(all, func(f night.Failure) bool {
		return (failureKey{f.System, f.Title}) == key && f.State != night.Fixed && f.Link == ""
	})
}

// dropDeadLinks removes the links from a suite in out to runs of earlier nights that are gone.
func dropDeadLinks(s *suitereport.Suite, out string) {
	rebaseLinks(&suitereport.Suite{Results: night.Results{Nights: s.Nights, Controls: s.Controls}},
		out, out)
}
