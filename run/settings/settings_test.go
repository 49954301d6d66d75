package settings

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
)

// TestExampleMatchesDefaults reads the output of init --settings. Unchanged, it must equal the
// defaults; with all examples uncommented, it must name every setting.
func TestExampleMatchesDefaults(t *testing.T) {
	read := func(text string) (config.Config, *pflag.FlagSet) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "run.yaml")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		cfg := config.Default()
		flags := Flags(&cfg)
		if _, err := Read(path, flags); err != nil {
			t.Fatal(err)
		}
		return cfg, flags
	}
	got, _ := read(Example)
	want := config.Default()
	want.Overlap = 1 // which is what 0 means
	want.Faults = []string{"default"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the example differs from the defaults (-want +got):\n%s", d)
	}
	_, all := read(regexp.MustCompile(`(?m)^#( *[a-z_]+:)`).ReplaceAllString(Example, "$1"))
	all.VisitAll(func(f *pflag.Flag) {
		if !f.Changed {
			t.Errorf("%s is not in the example", strings.ReplaceAll(f.Name, "-", "_"))
		}
	})
}
