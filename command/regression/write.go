package regression

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/run/story"
)

// CheckPath returns an error if [Test.Write] must not write to path. An existing file is never
// replaced, since it may guard against another bug. The error carries the exit code.
func CheckPath(path string) error {
	if !isYAML(path) {
		return exit.Usagef("--keep-as regressions/stale-read.yaml", "%s: want a name that ends in .yaml",
			path)
	}
	switch _, err := os.Lstat(path); {
	case err == nil:
		return exit.Usagef("choose another name, or remove the file", "%s already exists", path)
	case !errors.Is(err, fs.ErrNotExist):
		return exit.With(exit.Usage, err)
	}
	return nil
}

// safeWord matches a word that is safe in the name of a file.
var safeWord = regexp.MustCompile(`[a-z0-9]{1,20}`)

// NameFor returns a name for the regression file of a failure, without an extension.
func NameFor(failure string) string {
	const maxWords = 8
	words := safeWord.FindAllString(strings.ToLower(failure), maxWords)
	return cmp.Or(strings.Join(words, "-"), "failure")
}

// systemsDir is the directory beside a regression file that holds restored files of systems.
const systemsDir = "systems"

// Write creates the file of a test, and its directory. The comments come first. The settings hold a
// copy of the system file. If the original is missing or has changed, Write saves that copy in
// systemsDir, and returns its path.
func (t *Test) Write(comments ...string) (restored string, err error) {
	dir := filepath.Dir(t.Path)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	cfg, base := t.settingsToSave(), dir
	if t.Movable {
		base = "."
	}
	if catalog.IsFile(cfg.System) {
		if differing, _ := catalog.CompareWithDisk(cfg); differing != "" {
			if restored, err = restoreSystem(cfg, filepath.Join(dir, systemsDir)); err != nil {
				return "", err
			}
			cfg.System = restored
		}
		cfg.System = relative(base, cfg.System)
	}
	cfg.Binary, cfg.Dockerfile = relative(base, cfg.Binary), relative(base, cfg.Dockerfile)
	if exists(cfg.UpgradeTo) {
		cfg.UpgradeTo = relative(base, cfg.UpgradeTo)
	}
	return restored, output.Write(t.Path, func(w io.Writer) error {
		fmt.Fprintf(w, "# %s\n", yamldoc.SchemaComment("regression"))
		for _, line := range comments {
			fmt.Fprintf(w, "# %s\n", line)
		}
		var implied []string // the settings that follow from a story
		if t.IsStory() {
			implied = []string{"workload", "time-limit", "rate", "load", "concurrency"}
		}
		text := fmt.Sprintf("%sfailure_rate: %v\nruns: %d\n%s", t.targetKeys(), t.Rate, t.Runs,
			settings.File(cfg, implied...))
		if t.Rounds.Focused {
			text += "focused: true\n"
		}
		if t.Rounds.Repeat > 1 {
			text += fmt.Sprintf("repeat: %d\nrepeat_every: %v\n", t.Rounds.Repeat, t.Rounds.Period)
		}
		if t.IsStory() {
			text += "story:\n" + story.Text(*t.Schedule)
		}
		writesSteps := len(t.Steps()) > 0 && !t.IsStory()
		if _, err := io.WriteString(w, text); err != nil || !writesSteps {
			return err
		}
		return t.Schedule.WritePlan(w)
	})
}

// targetKeys returns the lines that describe the failure.
func (t *Test) targetKeys() string {
	text := "failure: " + yamldoc.FlagValue(t.Target.Name.String()) + "\n"
	if len(t.Target.Checkers) > 0 {
		text += list("checkers", t.Target.Checkers)
	}
	if len(t.Target.Others) > 0 {
		text += list("other_failures", t.Target.Others)
	}
	if len(t.Target.Runtimes) > 0 {
		text += list("measured_on", t.Target.Runtimes)
	}
	if t.Target.Promised != "" {
		text += "promised: " + yamldoc.FlagValue(t.Target.Promised) + "\n"
	}
	if t.Target.Alarms != nil {
		alarms, _ := json.Marshal(t.Target.Alarms) // it has only strings and booleans
		text += "alarms: " + string(alarms) + "\n"
	}
	if c := t.Target.Compared; c != nil {
		var entries []string
		for _, entry := range entriesOf(c, yamldoc.Value{}) {
			entries = append(entries, entry[0]+": "+entry[1])
		}
		text += "compared: {" + strings.Join(entries, ", ") + "}\n"
	}
	// Without this key, a reader of the file derives the needed faults from the steps.
	if derived := t.neededFaults(t.Steps()); !slices.Equal(derived, t.Target.Faults) {
		optional := slices.DeleteFunc(campaign.KindsOf(t.Steps()),
			func(kind string) bool { return slices.Contains(t.Target.Faults, kind) })
		text += list("optional_faults", optional)
	}
	return text
}

// settingsToSave returns the settings that the file records: the experiment, how strictly it is
// checked, and the system.
func (t *Test) settingsToSave() config.Config {
	cfg := settings.Take(config.Default(), t.Config, settings.Experiment, settings.Strictness)
	if t.Config.UpgradeTo != "" { // an upgrade keeps the build from which it starts
		cfg = settings.Take(cfg, t.Config, settings.Build)
	}
	cfg.System, cfg.SystemSpec = t.Config.System, t.Config.SystemSpec
	cfg.SystemFiles = t.Config.SystemFiles
	if t.Config.Runtime == "fake" { // the fake runtime is also the system under test, so save it
		cfg.Runtime = "fake"
	}
	cfg.Faults = nil // the steps or the story have the faults
	if len(t.Steps()) == 0 {
		cfg.Faults = []string{"none"}
	}
	if l := t.Target.Limits; l.Recovery > 0 { // automatic limits grow with the election timeout
		settings.FixLimits(&cfg, l.Recovery, l.Availability)
	}
	return cfg
}

// relative returns path as seen from dir. It keeps an empty path empty.
func relative(dir, path string) string {
	if path == "" {
		return ""
	}
	return cmp.Or(resultfiles.RelativeLink(dir, path), path)
}

// restoreSystem writes the saved file of the system to dir, with the files that it refers to, and
// returns its path. It replaces no file.
func restoreSystem(cfg config.Config, dir string) (string, error) {
	name := filepath.Base(cfg.System)
	files := map[string]string{name: cfg.SystemSpec}
	maps.Copy(files, cfg.SystemFiles)
	for name, text := range files {
		if !filepath.IsLocal(name) {
			continue // the user is told that paths in the file may need a change
		}
		path := filepath.Join(dir, name)
		if old, err := os.ReadFile(path); err == nil && string(old) != text {
			return "", exit.Usagef("pass the system file with --system FILE",
				"%s already exists, and differs from the file that the run saved", path)
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return "", err
		}
		err := output.Write(path, func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return filepath.Join(dir, name), nil
}

// list returns the line of a key whose value is a list.
func list[T any](key string, items []T) string {
	var quoted []string
	for _, item := range items {
		quoted = append(quoted, strconv.Quote(fmt.Sprint(item)))
	}
	return key + ": [" + strings.Join(quoted, ", ") + "]\n"
}
