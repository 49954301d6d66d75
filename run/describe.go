package run

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
)

// describe returns the report's description of the run: its settings, its versions and the commands
// that repeat it. It reads them from the saved files.
func (c *CheckedRun) describe() runreport.Run {
	desc, cfg := runreport.Run{ID: cmp.Or(c.name, c.Run.ID()), Dir: c.Run.Dir()}, config.Config{}
	if json.Unmarshal(c.History.Header.Config, &cfg) != nil {
		desc.Recheck = c.recheckCommand
		return desc
	}
	if cfg.Plan == ownPlan {
		cfg.Plan = c.Run.Path(store.ScheduleFile)
	}
	n, _ := cfg.Clients()
	desc = runreport.Run{
		ID: desc.ID, Dir: desc.Dir, Build: buildName(cfg), Recheck: c.recheckCommand,
		Runtime: cfg.Runtime, Image: cfg.Image, TimeLimit: cfg.TimeLimit, Rate: cfg.Rate,
		Concurrency: n, Repeat: repeatCommand(cfg, c.History.Header),
		Versions: map[string]string{"raftcheck": c.History.Header.Raftcheck}, Test: c.testName(cfg),
	}
	maps.Copy(desc.Versions, c.versions)
	if dir := c.Run.FS(); dir != nil {
		desc.Plan, _ = fs.ReadFile(dir, store.ScheduleFile) // nil if it is missing
	}
	desc.Replay = WithKnown(replayCommandFor(c.path(), cfg), c.known)
	if command := WithKnown(desc.Repeat, c.known); command != desc.Repeat {
		desc.Repeat = command + suiteFlags(cfg, c.History.Header)
	}
	return desc
}

// path returns the directory of the run, or the file of a history that is not part of a run.
func (c *CheckedRun) path() string {
	if c.Run.FS() == nil || c.History.Header.Config == nil {
		return c.Run.HistoryPath()
	}
	return c.Run.Dir()
}

// settingsOf returns the settings in the header of a history, or the zero value if it has none.
func settingsOf(h history.Header) (cfg config.Config) {
	_ = json.Unmarshal(h.Config, &cfg)
	return cfg
}

// WithKnown adds the file of known issues to a command. Either may be missing.
func WithKnown(command string, known KnownIssues) string {
	if command == "" || known == nil || known.File() == "" {
		return command
	}
	return command + " --known " + shell.Quote(known.File())
}

// suiteFlags returns the flags of raftcheck test that give a run the names that it had in a suite.
func suiteFlags(cfg config.Config, h history.Header) (flags string) {
	if cmp.Or(cfg.SuiteSystem, h.System) != h.System {
		flags += " --suite-system " + shell.Quote(cfg.SuiteSystem)
	}
	if cmp.Or(cfg.SuiteWorkload, h.Workload) != h.Workload {
		flags += " --suite-workload " + shell.Quote(cfg.SuiteWorkload)
	}
	return flags
}

// checkCommand returns the command that checks the history at path with these options.
func (opts *CheckOptions) checkCommand(path string) string {
	command, files := "raftcheck check", opts.Files
	if len(files) == 0 {
		files = []string{path}
	}
	for _, file := range files {
		command += " " + shell.Quote(file)
	}
	for _, flag := range []struct{ name, value string }{
		{"model", opts.Model}, {"consistency", opts.Consistency}, {"reads", string(opts.Reads)},
		{"keyed", strings.TrimPrefix(opts.Keyed, "auto")}, {"initial", opts.InitialValues},
		{"map", opts.FieldMap},
	} {
		if flag.value != "" {
			command += " --" + flag.name + " " + shell.Quote(flag.value)
		}
	}
	if opts.Timeout != 0 && opts.Timeout != config.Default().CheckLimit {
		command += " --check-limit " + opts.Timeout.String()
	}
	if opts.FailedCASIsMismatch {
		command += " --refused"
	}
	return WithKnown(command, opts.Known)
}

// buildName returns the binary, image or Dockerfile that the user named, or "" if the system chose
// it.
func buildName(cfg config.Config) string {
	name := cmp.Or(cfg.Image, cfg.Binary, cfg.Dockerfile)
	if name != "" {
		name = filepath.Base(name)
	}
	if cfg.UpgradeTo != "" {
		name = cmp.Or(name, filepath.Base(cfg.System)) + ", upgraded to " + filepath.Base(cfg.UpgradeTo)
	}
	return name
}

// withChosenFaults returns cfg with each group of faults replaced by the faults that the run took
// from it.
func withChosenFaults(cfg config.Config, h history.Header) config.Config {
	if len(h.Faults) > 0 && !slices.ContainsFunc(cfg.Faults, func(name string) bool {
		return strings.Contains(name, ":") // the fault has parameters, which the header lacks
	}) {
		cfg.Faults = h.Faults
	}
	return cfg
}

// jobFile is the file in a run's directory that holds its [ciTestID].
const jobFile = "job.json"

// ciTestID identifies a run as a test case of a CI job. A job may run the same test several times.
type ciTestID struct {
	// Job identifies the CI job; it is empty outside CI.
	Job string `json:"job,omitempty"`
	// Test is a hash of the settings, without those that change between jobs, such as the build.
	Test string `json:"test"`
	// Began is the start of the run.
	Began time.Time `json:"began"`
}

// jobVariables are the environment variables that identify a CI job on GitLab, GitHub, Jenkins,
// Buildkite, CircleCI and Azure.
var jobVariables = []string{"CI_JOB_ID", "GITHUB_RUN_ID", "GITHUB_RUN_ATTEMPT", "GITHUB_JOB",
	"BUILD_TAG", "BUILDKITE_JOB_ID", "CIRCLE_WORKFLOW_JOB_ID", "SYSTEM_JOBID"}

// ciTestIDOf returns the identity of a run with the settings that were asked for.
func ciTestIDOf(cfg config.Config, began time.Time) ciTestID {
	var job []string
	for _, name := range jobVariables {
		if value := os.Getenv(name); value != "" {
			job = append(job, value)
		}
	}
	cfg.Image, cfg.Binary, cfg.Dockerfile, cfg.UpgradeTo = "", "", "", ""
	cfg.Store = config.Default().Store
	if cfg.SeedDrawn {
		cfg.Seed = 0
	}
	sum := fnv.New32a()
	_, _ = io.WriteString(sum, settings.Command(cfg)+cfg.Control) // it never fails
	return ciTestID{Job: strings.Join(job, " "), Test: fmt.Sprintf("%08x", sum.Sum32()),
		Began: began}
}

// testName returns the name under which CI tracks the run. It is the same in every job, and unique
// among the runs of one job in a runs directory: if the job repeats the same settings, the later
// runs get the suffixes ".2", ".3" and so on.
func (c *CheckedRun) testName(cfg config.Config) string {
	var thisRun ciTestID
	if err := c.Run.ReadJSON(jobFile, &thisRun); err != nil || thisRun.Job == "" {
		return ciTestIDOf(cfg, thisRun.Began).Test
	}
	dir, number := filepath.Dir(c.Run.Dir()), 1
	runs, _ := store.List(dir) // if the list cannot be read, the run counts as the first
	for _, r := range runs {
		var otherRun ciTestID
		raw, err := os.ReadFile(filepath.Join(dir, r.ID, jobFile))
		if err == nil && json.Unmarshal(raw, &otherRun) == nil && otherRun.Job == thisRun.Job &&
			otherRun.Test == thisRun.Test &&
			cmp.Or(otherRun.Began.Compare(thisRun.Began), cmp.Compare(r.ID, c.Run.ID())) < 0 {
			number++
		}
	}
	if number == 1 {
		return thisRun.Test
	}
	return fmt.Sprintf("%s.%d", thisRun.Test, number)
}

// ReplayCommand returns the command that replays the saved run or the regression file at path.
func ReplayCommand(path string) string { return "raftcheck replay " + shell.Quote(path) }

// replayCommandFor is [ReplayCommand] for a run with these settings. It returns "" if replay would
// refuse an option of the run.
func replayCommandFor(path string, cfg config.Config) string {
	switch {
	case rights.On(cfg.Runtime).CreatesNodes:
		return ReplayCommand(path)
	case catalog.UnlistedOption(cfg) != "":
		return ""
	}
	return ReplayCommand(path) + " --system " + shell.Quote(cfg.System)
}

// DigestFlag is the flag of raftcheck test that sets [Request.Digests].
const DigestFlag = "expect-build"

// repeatCommand returns the command that generates the plan of a run again. The command includes
// the digests of the builds, since a path or a tag may soon mean another build. It returns "" for a
// control run, since no flag enables the control's simulated bug.
func repeatCommand(cfg config.Config, h history.Header) string {
	if cfg.Control != "" {
		return ""
	}
	const length = len("sha256:") + 12 // as reports show it
	var digests []string
	for _, b := range h.Builds {
		digests = append(digests, b.Digest[:min(len(b.Digest), length)])
	}
	command := settings.Command(withChosenFaults(cfg, h))
	if len(digests) == 0 || slices.Contains(digests, "") {
		return command
	}
	return command + " --" + DigestFlag + " " + shell.Quote(strings.Join(digests, ","))
}

// BuildMismatchError says that a build does not have the digest that the request asks for.
type BuildMismatchError struct {
	Want string
	Got  history.Build
}

func (e *BuildMismatchError) Error() string {
	return fmt.Sprintf("the build is %s, not %s", cmp.Or(e.Got.String(), "unknown"), e.Want)
}

// Hint says how to get either build.
func (e *BuildMismatchError) Hint() string {
	return "raftcheck replay RUN uses a copy of the run's own build; omit --" + DigestFlag +
		" to test this build"
}

// checkDigests returns a [BuildMismatchError] if a build is not the build that the request asks
// for.
func checkDigests(digests []string, builds []history.Build) error {
	for i, want := range digests {
		var got history.Build
		if i < len(builds) {
			got = builds[i]
		}
		if !strings.HasPrefix(got.Digest, "sha256:"+strings.TrimPrefix(want, "sha256:")) {
			return &BuildMismatchError{want, got}
		}
	}
	return nil
}
