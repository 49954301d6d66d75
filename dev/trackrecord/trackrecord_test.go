// Package trackrecord tests that raftcheck still finds the bugs of real stores that are listed in
// examples/track-record/bugs.yaml. `make track-record` runs it. It also measures samples
// (`make sample`), and writes the metrics into the pages (`make results`).
package trackrecord

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// root is the directory of the module, in which the commands run.
const root = "../.."

// bug is an entry of the list, which explains the fields.
type bug struct {
	Bug      string `json:"bug"`
	About    string `json:"about"`
	Cause    string `json:"cause"`
	Finds    string `json:"finds"`
	Besides  string `json:"besides"`
	Test     string `json:"test"`
	Search   string `json:"search"`
	Searcher string `json:"searcher"`
	Bring    bool   `json:"bring"`

	Affected versions          `json:"affected"`
	Control  versions          `json:"control"`
	But      map[string]string `json:"but"`
}

// versions are versions with their rates, "K of N", in the order of the file.
type versions []struct{ version, rate string }

// FromDocument implements [yamldoc.Decoder].
func (v *versions) FromDocument(from yamldoc.Value) error {
	fields, err := from.Map()
	*v = make(versions, len(fields))
	for i, f := range fields {
		(*v)[i].version = f.Key
		err = errors.Join(err, f.Decode(&(*v)[i].rate))
	}
	return err
}

func readList(t *testing.T) (all []bug) {
	t.Helper()
	list, err := yamldoc.Read(filepath.Join(root, "examples/track-record/bugs.yaml"))
	if err == nil {
		err = list.Decode(&all)
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// name returns the name of the bug without the owner of the repository, such as etcd-20418.
func (b bug) name() string {
	return path.Base(strings.NewReplacer("#", "-", " ", "-").Replace(b.Bug))
}

// command returns the command for a version.
func (b bug) command(version string, control bool) string {
	command := b.Test
	if control {
		for old, changed := range b.But {
			command = strings.ReplaceAll(command, old, changed)
		}
	}
	return strings.ReplaceAll(command, "VERSION", version)
}

// TestTrackRecord makes RAFTCHECK_RUNS runs of each version in the list with the raftcheck on the
// PATH and the further flags RAFTCHECK_FLAGS. It fails if no run of an affected version shows the
// bug, or if a run of a control is not valid. Runs that the same raftcheck has already made count,
// so that an interrupted test continues.
func TestTrackRecord(t *testing.T) {
	text := os.Getenv("RAFTCHECK_RUNS")
	if text == "" {
		t.Skip("it takes hours; make track-record")
	}
	runs, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	all, store := readList(t), storeOfThisProgram(t)
	rows := make([]strings.Builder, len(all))
	t.Run("bug", func(t *testing.T) {
		for n, b := range all {
			t.Run(b.name(), func(t *testing.T) {
				t.Parallel()
				b.skipUnlessBrought(t)
				fmt.Fprintf(&rows[n], "%s: %s\n", b.Bug, b.About)
				for i, v := range slices.Concat(b.Affected, b.Control) {
					version, control := v.version, i >= len(b.Affected)
					s := series{bug: b, command: b.command(version, control),
						store: filepath.Join(store, b.name(), fmt.Sprintf("%d-%s", i+1, version))}
					s.makeRuns(t, runs)
					fmt.Fprintf(&rows[n], "  %-10s %v; it was %v\n", version, s, v.rate)
					if !control && s.found == 0 {
						t.Errorf("%s does not show the bug: %v", version, s)
					}
					if control && s.valid < runs {
						t.Errorf("%s, a control, is not valid: %v", version, s)
					}
				}
			})
		}
	})
	for i := range rows {
		if rows[i].Len() > 0 {
			t.Log(rows[i].String())
		}
	}
	t.Logf("runs are in %s", store)
}

// storeOfThisProgram returns the directory for the runs of the raftcheck on the PATH.
func storeOfThisProgram(t *testing.T) string {
	t.Helper()
	path, err := exec.LookPath("raftcheck")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("store/track-record/%.6x", sha256.Sum256(program))
}

// series is several runs of one command.
type series struct {
	bug            bug
	command, store string

	found, valid int
	others       []string // why the other runs were not valid
}

// String implements [fmt.Stringer].
func (s series) String() string {
	text := fmt.Sprintf("%d of %d", s.found, s.found+s.valid+len(s.others))
	if len(s.others) > 0 {
		text += "; other results: " + strings.Join(s.others, "; ")
	}
	return text
}

// makeRuns makes the missing runs and counts the results.
func (s *series) makeRuns(t *testing.T, wanted int) {
	t.Helper()
	buildMissing(t, s.command)
	runs := reports(t, s.store)
	for len(runs) < wanted {
		out, err := runWith(t, s.command+" --quiet", s.store)
		made := reports(t, s.store)
		if len(made) == len(runs) {
			t.Fatalf("%s\nmade no run: %v\n%s", s.command, err, out)
		}
		runs = made
	}
	for _, r := range runs[:wanted] {
		shown, others := s.bug.count(r)
		switch {
		case shown > 0:
			s.found++
		case others == 0 && r.Verdict != check.Unknown && r.Failure == "":
			s.valid++
		default:
			s.others = append(s.others, fmt.Sprintf("%v: %s%s", r.Verdict, r.Why, r.Failure))
		}
	}
}

// count returns how many of the broken promises in a report show the bug, and how many show neither
// it nor another known one.
func (b bug) count(r runreport.Report) (shown, others int) {
	finds, besides := regexp.MustCompile(b.Finds), regexp.MustCompile(b.Besides)
	for _, row := range r.Properties {
		for _, f := range row.Findings {
			text := f.Class + ": " + f.Text
			switch {
			case row.Validity != check.Invalid:
			case finds.MatchString(text):
				shown++
			case b.Besides == "" || !besides.MatchString(text):
				others++
			}
		}
	}
	return shown, others
}

// reports returns the reports of the runs in a store that were not interrupted, the oldest first.
func reports(t *testing.T, store string) (all []runreport.Report) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, store, "2*", "report.json"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		var r runreport.Report
		if err := readJSON(file, &r); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if !r.Interrupted {
			all = append(all, r)
		}
	}
	return all
}

func readJSON(file string, into any) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// programPattern matches the path of a program in a command, with its name and version.
var programPattern = regexp.MustCompile(`bin/([a-z-]+)-(\d\S*)`)

// missingPrograms returns the matches of programPattern in a command whose files do not exist.
func missingPrograms(command string) [][]string {
	return slices.DeleteFunc(programPattern.FindAllStringSubmatch(command, -1), func(p []string) bool {
		_, err := os.Stat(filepath.Join(root, p[0]))
		return err == nil
	})
}

// commands returns the commands for all versions.
func (b bug) commands() string {
	var all []string
	for i, v := range slices.Concat(b.Affected, b.Control) {
		all = append(all, b.command(v.version, i >= len(b.Affected)))
	}
	return strings.Join(all, "\n")
}

// skipUnlessBrought skips the test if a program that the user must bring is missing.
func (b bug) skipUnlessBrought(t *testing.T) {
	t.Helper()
	if missing := missingPrograms(b.commands()); b.Bring && len(missing) > 0 {
		t.Skipf("%s is missing, and examples/build.sh does not build it; bring your own", missing[0][0])
	}
}

// TestEveryProgramIsBuiltOrBrought compares the list with the systems of examples/build.sh.
func TestEveryProgramIsBuiltOrBrought(t *testing.T) {
	script, err := os.ReadFile(filepath.Join(root, "examples/build.sh"))
	if err != nil {
		t.Fatal(err)
	}
	var systems []string
	for _, label := range regexp.MustCompile(`(?m)^([a-z |-]+)\)$`).FindAllSubmatch(script, -1) {
		systems = append(systems, strings.Split(string(label[1]), " | ")...)
	}
	for _, b := range readList(t) {
		for _, p := range programPattern.FindAllStringSubmatch(b.commands(), -1) {
			if built := slices.Contains(systems, p[1]); built == b.Bring {
				t.Errorf("%s: examples/build.sh builds %s: %v, but bring is %v", b.Bug, p[0], built, b.Bring)
			}
		}
	}
}

// buildMissing builds the programs that a command names and that are missing.
func buildMissing(t *testing.T, command string) {
	t.Helper()
	for _, program := range missingPrograms(command) {
		build := fmt.Sprintf("examples/build.sh %s %s", program[1], program[2])
		if out, err := shell(t, build); err != nil {
			t.Fatalf("%s: %v\n%s", build, err, out)
		}
	}
}

// runWith runs a command of raftcheck with a store and the further flags RAFTCHECK_FLAGS.
func runWith(t *testing.T, command, store string) ([]byte, error) {
	t.Helper()
	return shell(t, fmt.Sprintf("exec %s --runs-dir %s %s", command, store,
		os.Getenv("RAFTCHECK_FLAGS")))
}

// shell runs a command in the directory of the module.
func shell(t *testing.T, command string) ([]byte, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = root
	return cmd.CombinedOutput()
}
