package project_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestEveryStageOfCIRuns fails if a stage of .ci/run is missing from one of the lists that run it.
func TestEveryStageOfCIRuns(t *testing.T) {
	words := func(file, pattern string) (all []string) {
		text, err := os.ReadFile(filepath.Join(root(t), file))
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			all = append(all, strings.Fields(strings.ReplaceAll(m[1], ",", " "))...)
		}
		if len(all) == 0 {
			t.Fatalf("nothing in %s matches %q", file, pattern)
		}
		return all
	}
	const matrix = `stage: \[(.*)\]`
	defined := words(".ci/run", `(?m)^stage_(\S+)\(\)`)
	nightly := words(".github/workflows/nightly.yml", matrix)
	for file, pattern := range map[string]string{
		".ci/run": `(?m)^stages=\((.*)\)`, ".github/workflows/ci.yml": matrix,
	} {
		if d := cmp.Diff(slices.Concat(words(file, pattern), nightly), defined); d != "" {
			t.Errorf("the stages in %s and in nightly.yml (-listed +defined)\n%s", file, d)
		}
	}
}
