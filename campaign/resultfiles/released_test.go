package resultfiles

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// release is a folder of testdata/released, named after the commit of a release. That release ran
//
//	raftcheck suite night.yaml --fake local-reads
//
// twice. The folder has the second night's suite.json and junit.xml (suite.xml), its only run
// (run.zip) with that run's junit.xml (run.xml), and the known.yaml from the release's manual.
// Users have such files, so never regenerate them.
//
// Since f4d1051, the folder search has a night with open failures, which the script
// released_night.txt of package program continues. It was made with
//
//	raftcheck suite night.yaml --seed 1 --jobs 2 --budget 60s --fake local-reads,crash,needs-all
type release struct {
	commit string
	// early reports that a later release changed the classes in JUnit files. Only the names of the
	// cases must then match.
	early bool
	// headlines reports that the release prints headlines in place of the labels of findings. Its
	// known.yaml then has a label.
	headlines bool
}

// beforeExpiry is a day on which the documented known issues have not expired.
var beforeExpiry = time.Date(2027, 1, 1, 12, 0, 0, 0, time.Local)

func (r release) path(name string) string {
	return filepath.Join("testdata", "released", r.commit, name)
}

func (r release) read(t *testing.T, name string) []byte {
	t.Helper()
	raw, err := os.ReadFile(r.path(name))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// forEachRelease calls test with the report that today's checkers give for each release's run.
func forEachRelease(t *testing.T, test func(*testing.T, release, *runreport.Report)) {
	t.Helper()
	for _, r := range []release{
		{commit: "5cfc7cf", early: true}, {commit: "678b775", early: true}, {commit: "543aed5"},
		{commit: "28754d0"}, {commit: "c25ebf3"}, {commit: "84ca2f6"},
		{commit: "1ddec42", headlines: true}, {commit: "f4d1051", headlines: true},
	} {
		t.Run(r.commit, func(t *testing.T) {
			saved, err := store.Open("", r.path("run.zip"))
			if err != nil {
				t.Fatal(err)
			}
			defer saved.Close()
			checked, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: time.Hour})
			if err != nil {
				t.Fatal(err)
			}
			test(t, r, checked.Report())
		})
	}
}

// nextNight returns the night after the release's stored night. It has one run, with this report.
func (r release) nextNight(t *testing.T, rep *runreport.Report) *suitereport.Suite {
	t.Helper()
	last, err := suitereport.ReadSuite(bytes.NewReader(r.read(t, "suite.json")))
	if err != nil {
		t.Fatal(err)
	}
	row := night.Run{Name: last.Runs[0].Name, Group: last.Runs[0].Group, System: "store",
		Number: 1, Outcome: failure.Invalid}
	suitereport.Tell(&row, rep)
	s := &suitereport.Suite{Schema: suitereport.Schema, Results: night.Results{File: last.File,
		Began: last.Began.AddDate(0, 0, 1), Runs: []night.Run{row}}}
	s.Remember(last)
	return s
}

// junitSuite has the parts of a JUnit file that these tests compare.
type junitSuite struct {
	Name  string `xml:"name,attr"`
	Cases []struct {
		Class   string `xml:"classname,attr"`
		Name    string `xml:"name,attr"`
		Failure string `xml:"failure"`
	} `xml:"testcase"`
}

func parseJUnit(t *testing.T, raw []byte) junitSuite {
	t.Helper()
	var file struct {
		Suite junitSuite `xml:"testsuite"`
	}
	if err := xml.Unmarshal(raw, &file); err != nil || len(file.Suite.Cases) == 0 {
		t.Fatalf("no test case (%v) in\n%s", err, raw)
	}
	return file.Suite
}

// junitNames returns the names by which a CI server recognizes the cases of a file.
func (r release) junitNames(s junitSuite) (names []string) {
	for _, c := range s.Cases {
		if r.early { // the first release also put the seed in the name
			names = append(names, strings.TrimSuffix(c.Name, " seed 1"))
		} else {
			names = append(names, s.Name+" / "+c.Class+" / "+c.Name)
		}
	}
	return names
}

// goneCases are the cases that a later release has renamed or removed.
var goneCases = []string{"changes of members come about, and are in force when reported done",
	"a slow minority costs nothing", "a write takes one round trip to a majority"}

func TestReleasedJUnitNamesAreStillWritten(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r release, rep *runreport.Report) {
		for file, write := range map[string]func(io.Writer) error{
			"run.xml": rep.WriteJUnit, "suite.xml": r.nextNight(t, rep).WriteJUnit,
		} {
			var b bytes.Buffer
			if err := write(&b); err != nil {
				t.Fatal(err)
			}
			today := r.junitNames(parseJUnit(t, b.Bytes()))
			for _, name := range r.junitNames(parseJUnit(t, r.read(t, file))) {
				isGone := func(gone string) bool { return strings.HasSuffix(name, gone) }
				if !slices.Contains(today, name) && !slices.ContainsFunc(goneCases, isGone) {
					t.Errorf("%s: %q is missing; the first case is %q", file, name, today[0])
				}
			}
		}
	})
}

func TestAReleasedNightHasTheSameFailure(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r release, rep *runreport.Report) {
		var got []string
		for _, f := range r.nextNight(t, rep).Failures() {
			got = append(got, fmt.Sprintf("%s (%s)", f.Name(), f.State))
		}
		want := []string{"store: stale read (still failing)"}
		if r.commit == "5cfc7cf" { // it stored the broken promise, but no system and no failure
			want = []string{"store: stale read (new)", "linearizable reads and writes (not seen)"}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// countExempt returns how many findings the issues of a file exempt, and how many findings there
// are. It counts only the findings about one promise.
func countExempt(t *testing.T, path string, rep *runreport.Report, property string) (n, all int) {
	t.Helper()
	issues, err := knownissue.Read(path, beforeExpiry)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rep.Properties {
		if row.Property != property || row.Validity != check.Invalid {
			continue
		}
		for _, f := range row.Findings {
			if name, _ := issues.Exempting(rep.Evidence, row, f); name != "" {
				n++
			}
			all++
		}
	}
	return n, all
}

func TestDocumentedKnownIssuesStillMatch(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r release, rep *runreport.Report) {
		n, all := countExempt(t, r.path("known.yaml"), rep, "linearizable reads and writes")
		if n == 0 || n < all {
			t.Errorf("%d of %d findings are known, want all", n, all)
		}
	})
}

// TestQuotedFindingsStillMatch quotes each finding of a release, as a user does who copies a
// pattern from a report: up to the colon, as the manual says. Package knownissue tests the
// sentences that releases quoted in the entries that they offered.
func TestQuotedFindingsStillMatch(t *testing.T) {
	finding := regexp.MustCompile(`(?m)^([^:;\n]+ on n\d+: )(.*)$`)
	forEachRelease(t, func(t *testing.T, r release, rep *runreport.Report) {
		if r.headlines {
			t.Skip("its reports have no label to quote")
		}
		path, quoted := filepath.Join(t.TempDir(), "known.yaml"), 0
		for _, c := range parseJUnit(t, r.read(t, "run.xml")).Cases {
			for _, m := range finding.FindAllStringSubmatch(c.Failure, -1) {
				if c.Name == "verdict" { // it repeats the reasons of the other cases
					continue
				}
				text := m[1]
				entry := fmt.Sprintf("known: [{name: x, property: %q, evidence: %q, until: 2999-01-01}]",
					c.Name, "^"+regexp.QuoteMeta(text))
				if err := os.WriteFile(path, []byte(entry), 0o600); err != nil {
					t.Fatal(err)
				}
				if n, _ := countExempt(t, path, rep, c.Name); n == 0 {
					t.Errorf("%s: no finding matches %q", c.Name, text)
				}
				quoted++
			}
		}
		if quoted == 0 {
			t.Error("run.xml has no finding")
		}
	})
}

// lostValues returns the paths of the values in the JSON document old that are not in current.
func lostValues(path string, old, current any) (lost []string) {
	switch old := old.(type) {
	case map[string]any:
		fields, _ := current.(map[string]any)
		for key, value := range old {
			lost = append(lost, lostValues(path+"."+key, value, fields[key])...)
		}
	case []any:
		items, _ := current.([]any)
		if len(items) != len(old) {
			return []string{path}
		}
		for i := range old {
			lost = append(lost, lostValues(fmt.Sprint(path, ".", i), old[i], items[i])...)
		}
	default:
		if old != current {
			return []string{path}
		}
	}
	return lost
}

// reopen reads a suite.json of the release. It also returns the file's values, and those that are
// written for it today.
func (r release) reopen(
	t *testing.T, name string,
) (s *suitereport.Suite, old, current map[string]any) {
	t.Helper()
	s, err := ReadSuite(r.path(name))
	if err != nil {
		t.Fatal(err)
	}
	var written bytes.Buffer
	if err := errors.Join(s.WriteJSON(&written), json.Unmarshal(written.Bytes(), &current),
		json.Unmarshal(r.read(t, name), &old)); err != nil {
		t.Fatal(err)
	}
	return s, old, current
}

func TestAReleasedSearchOpensWhole(t *testing.T) {
	s, old, current := release{commit: "f4d1051"}.reopen(t, "search/suite.json")
	for _, key := range []string{"runs", "plans"} { // the rest is computed from these
		if lost := lostValues(key, old[key], current[key]); old[key] == nil || lost != nil {
			t.Errorf("%s: these values were lost: %q", key, lost)
		}
	}
	if n := len(s.Found()); n != 3 {
		t.Errorf("got %d failures, want a crash, a stale read and an outage", n)
	}
}

// 1c8ea1f stored no figures for the store's own requests. Its suite.json is from a green night of
// examples/jobboard.yaml, with one run.
func TestAReleasedNightDemandsNoEvidence(t *testing.T) {
	last, err := ReadSuite(release{commit: "1c8ea1f"}.path("suite.json"))
	if err != nil {
		t.Fatal(err)
	}
	row := last.Runs[0]
	row.Requests = []night.Request{{Name: "submit", Tries: confidence.Tries{Tried: 50}}}
	next := &suitereport.Suite{Results: night.Results{Runs: []night.Run{row}}}
	next.Remember(last)
	if last.Judge() != failure.Valid || next.Judge() != failure.Valid || len(next.Nights) != 1 {
		t.Errorf("the stored night is %s, and the next %s", last.Judge(), next.Judge())
	}
}

// The suite.json of 9411b744 is from a short night of examples/jobboard.yaml.
func TestAReleasedNightKeepsItsEvidence(t *testing.T) {
	s, old, current := release{commit: "9411b744"}.reopen(t, "suite.json")
	if lost := lostValues("", old, current); lost != nil {
		t.Errorf("these values were lost: %q", lost)
	}
	if got := s.Requests(); len(got) != 19 || got[0].Evidence == 0 {
		t.Errorf("got %+v, want the evidence of 11 writes and 8 reads", got)
	}
}
