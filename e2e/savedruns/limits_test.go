package savedruns

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
)

// TestNoLimitMakesARunValid checks each saved run that is invalid with each limit at its minimum.
// A promise that was broken may become unknown, but not kept or not observable.
func TestNoLimitMakesARunValid(t *testing.T) {
	transcripts, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	runs := 0
	for _, path := range transcripts {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if name := strings.TrimSuffix(path, ".txt"); strings.HasPrefix(string(text),
			"all checkers\n  invalid\n") {
			runs++
			t.Run(filepath.Base(name), func(t *testing.T) { lowerLimits(t, name+".zip") })
		}
	}
	if runs == 0 {
		t.Fatal("no saved run is invalid")
	}
}

func lowerLimits(t *testing.T, path string) {
	saved, err := store.Open("", path)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	j, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: checkLimit})
	if err != nil {
		t.Fatal(err)
	}
	all, err := j.Checkers()
	if err != nil {
		t.Fatal(err)
	}
	var broken []check.Checker
	for i, c := range all {
		if j.Verdict.Results[i].Validity == check.Invalid {
			broken = append(broken, c)
		}
	}
	mustNotPass := func(lowered string, v *check.Verdict) {
		for i, res := range v.Results {
			if res.Validity == check.Valid || res.Validity == check.NotObservable {
				t.Errorf("with %s at its minimum, %s is %v", lowered, broken[i].Name(), res.Validity)
			}
		}
	}
	input := func(dir fs.FS) *check.Input {
		return &check.Input{History: j.History, Promises: check.PromisesOf(j.History), Dir: dir}
	}
	for name, l := range limit.All() {
		restore := l.Lower()
		mustNotPass(name, check.Judge(t.Context(), input(saved.FS()), broken))
		restore()
	}
	cut := cutLogs(t, saved.FS(), check.PromisesOf(j.History).Nodes)
	mustNotPass("--node-log-limit", check.Judge(t.Context(), input(cut), broken))
	hurried, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: time.Nanosecond})
	if err != nil {
		t.Fatal(err)
	}
	if hurried.Verdict.Validity == check.Valid {
		t.Error("with --check-limit at its minimum, the run is valid")
	}
}

// cutLogs returns the logs of a run with everything after their first event cut out.
func cutLogs(t *testing.T, dir fs.FS, nodes []string) fs.FS {
	t.Helper()
	cut := fstest.MapFS{}
	for _, node := range nodes {
		name := "nodes/" + node + ".log"
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			t.Fatal(err)
		}
		first := regexp.MustCompile(`.*"ev":.*\n`).Find(text)
		cut[name] = &fstest.MapFile{
			Data: []byte(string(first) + `{"seq":1,"node":"` + node + `","ev":"cut"}` + "\n")}
	}
	return cut
}

// notLimits are the constants of checkers that are named like limits, with the reason why they are
// not in package limit.
var notLimits = map[string]string{
	"maxDescribed":        "it only shortens a text",
	"maxDescribedSteps":   "it only shortens a text",
	"maxLineBytes":        "it only shortens a text",
	"maxFailuresPerNode":  "it only shortens the findings of a run that is invalid already",
	"maxPadding":          "it is a rule of the trace format; a line beyond it is malformed",
	"maxDecodedIndex":     "it only bounds the guess of a model",
	"maxVisualized":       "it only shortens a picture",
	"maxMessages":         "it only shortens the quotation in a finding",
	"maxAlarms":           "it only shortens the findings of a run that is invalid already",
	"maxErrorKinds":       "it only shortens the text of a finding",
	"maxSuspects":         "it only shortens the evidence of a finding",
	"delaySteps":          "it is a setting of a generator",
	"maxRequiredAttempts": "it is a setting of a generator",
	"maxEntries":          "beyond it a response is unreadable, which makes the run unknown",
	"MaxIllegal":          "it is exported; beyond it a proof is not confirmed, and so not used",
	"maxChance":           "it is the threshold of a rule",
	"maxElectionsPerHeal": "it is the threshold of a rule",
	"maxLostWrites":       "it is the threshold of a rule",
	"maxRetryPause":       "it is the threshold of a rule",
	"maxServicePause":     "it is the threshold of a rule",
	"maxOverdueSteps":     "it is the threshold of a rule",
	"maxRefusals":         "it is the threshold of a rule",
	"maxSlowdown":         "it is the threshold of a rule",
	"maxTrips":            "it is the threshold of a rule",
}

// TestEveryLimitIsListed looks for constants that would escape [TestNoLimitMakesARunValid].
func TestEveryLimitIsListed(t *testing.T) {
	limitName := regexp.MustCompile(`^[mM]ax[A-Z]|(Steps|Work|Budget)$`)
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			decl, ok := node.(*ast.GenDecl)
			if !ok || decl.Tok != token.CONST {
				continue
			}
			for _, spec := range decl.Specs {
				for _, id := range spec.(*ast.ValueSpec).Names {
					if limitName.MatchString(id.Name) && notLimits[id.Name] == "" {
						t.Errorf("%s: move %s to package limit, or say why it is no limit", path, id.Name)
					}
				}
			}
		}
		return nil
	}
	for _, dir := range []string{"harness/check", "harness/internal", "harness/timeline",
		"harness/nodelog/logalarm", "harness/observe/nodeusage", "linearizability", "workloads"} {
		if err := filepath.WalkDir(filepath.Join("../..", dir), visit); err != nil {
			t.Fatal(err)
		}
	}
}
