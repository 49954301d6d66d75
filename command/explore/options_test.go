package explore

import (
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// optionsOfSystem returns the options of the system that cfg names.
func optionsOfSystem(t *testing.T, cfg config.Config) Options {
	t.Helper()
	given := cfg.SystemOptions
	_, system, err := catalog.Catalog{}.ChooseSystem(&cfg)
	if err != nil {
		t.Fatal(err)
	}
	return OptionsOf(run.Spec{Config: cfg, Capabilities: capability.Of(system)}, given)
}

func optionsOfFile(t *testing.T, keys string, given map[string]string) Options {
	t.Helper()
	return optionsOfSystem(t, config.Config{System: "s.yaml", SystemOptions: given,
		SystemSpec: "name: s\nprogram: {command: [x]}\n" + keys})
}

// chosenEighths returns the shares of the runs in eighths, by their values of the
// options a and b.
func chosenEighths(o Options) map[string]int {
	shares, rng := map[string]int{}, rand.New(rand.NewPCG(1, 2))
	for range 8000 {
		d := o.choose(rng)
		key := d.values["a"] + "," + d.values["b"]
		if d.quick {
			key += " quick"
		}
		if d.nodes == 1 {
			key += " alone"
		}
		shares[key]++
	}
	for key, n := range shares {
		shares[key] = (n + 500) / 1000
	}
	return shares
}

func TestSharesOfRandomOptions(t *testing.T) {
	const lists = "options: {a: [0, 1], b: [0, 1, 1, 1]}\n"
	const bundles = "quick: {a: q, b: q}\nvariants: [{options: {a: v}, nodes: 1}]\n"
	for name, c := range map[string]struct {
		keys  string
		given map[string]string
		want  map[string]int
	}{
		"lists are independent": {lists, nil, map[string]int{",": 1, "1,": 1, ",1": 3, "1,1": 3}},
		"the user's option stays": {lists + bundles, map[string]string{"a": "u"},
			map[string]int{"u,": 2, "u,1": 6}},
		"a variant comes before a list, and a list before quick": {
			"options: {a: [0, 1], b: 0}\n" + bundles, nil, map[string]int{",": 1, "1,": 1,
				"q,q quick": 1, "1,q quick": 1, "v, alone": 2, "v,q quick alone": 2}},
		"a secret stays hidden": {"options: {a: '', b: [0, 1]}\nsecret: [a]",
			map[string]string{"a": "password"},
			map[string]int{"env:RAFTCHECK_OPTION_A,": 4, "env:RAFTCHECK_OPTION_A,1": 4}},
	} {
		if diff := cmp.Diff(chosenEighths(optionsOfFile(t, c.keys, c.given)), c.want); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	if diff := cmp.Diff(chosenEighths(Options{}), map[string]int{",": 8}); diff != "" {
		t.Errorf("the zero value: %s", diff)
	}
}

func TestOnlyValuesThatNeverStartedAreRefused(t *testing.T) {
	base := map[string]string{"c": "u"}
	a, b := map[string]string{"a": "1", "c": "u"}, map[string]string{"b": "1", "c": "u"}
	o := optionsOfFile(t, "options: {a: [0, 1], b: [0, 1, 1], c: 0}", base)
	if o.blameForFailedStart(base) {
		t.Error("the user's option is refused")
	}
	o.recordStart(a)
	before := o
	if o.blameForFailedStart(a) || !o.blameForFailedStart(withOptions(a, b)) {
		t.Error("want a refusal of b, and none of a")
	}
	diff := cmp.Diff(chosenEighths(o), map[string]int{",": 4, "1,": 4}) +
		cmp.Diff(o.singleChanges(), []map[string]string{base, a}) +
		cmp.Diff(before.singleChanges(), []map[string]string{base, a, b})
	o.recordStart(b)
	if diff += cmp.Diff(o.singleChanges(), before.singleChanges()); diff != "" {
		t.Error(diff)
	}
}

func TestSystemsAcceptTheValuesThatTheyList(t *testing.T) {
	files, err := filepath.Glob("../../examples/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no examples: %v", err)
	}
	for _, system := range append(files, "etcd", "raftkv", "hashicorp") {
		if slices.Contains([]string{"kubernetes.yaml", "compose.yaml"}, filepath.Base(system)) {
			continue // not a system, and a system without lists
		}
		for _, values := range optionsOfSystem(t, config.Config{System: system}).singleChanges() {
			o := optionsOfSystem(t, config.Config{System: system, SystemOptions: values})
			if !maps.Equal(o.base, values) {
				t.Errorf("%s has the options %v, want %v", system, o.base, values)
			}
		}
	}
}
