package settings

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
)

func TestEveryFieldHasOneClass(t *testing.T) {
	var want []string
	for f := range reflect.TypeFor[config.Config]().Fields() {
		want = append(want, f.Name)
	}
	got := slices.Concat(slices.Collect(maps.Values(classes))...)
	slices.Sort(got)
	slices.Sort(want)
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("list each field of Config once in classes (-got +want):\n%s", d)
	}
}

func TestEveryFlagHasOneClass(t *testing.T) {
	Flags(new(config.Default())).VisitAll(func(f *pflag.Flag) {
		cfg := config.Default()
		value := Flags(&cfg).Lookup(f.Name).Value
		before, changed := cfg, 0
		for _, text := range []string{"7", "7s", "true", "keys=7"} {
			if value.Set(text) == nil {
				break
			}
		}
		for class := range classes {
			if !reflect.DeepEqual(Take(before, cfg, class), before) {
				changed++
			}
		}
		if changed != 1 {
			t.Errorf("--%s changes the settings of %d classes, want 1", f.Name, changed)
		}
	})
}
