// Package schema generates the JSON Schemas of the YAML files that raftcheck reads, so that editors
// can complete and check these files. The keys come from the types and the flags that the readers
// use, and their descriptions from descriptions.yaml and from the help of the flags.
//
// A schema checks keys and the types of values. The readers remain the authority: only they check
// names, templates, and keys that contradict each other.
package schema

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/invopop/jsonschema"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/systems/described"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// dialect is the version of JSON Schema that most editors support.
const dialect = "http://json-schema.org/draft-07/schema#"

// kind is a kind of file.
type kind struct {
	name, title string
	build       func(*builder) *jsonschema.Schema
}

var kinds = []kind{
	{"system", "A system for raftcheck", (*builder).system},
	{"settings", "Settings for raftcheck test", (*builder).settings},
	{"plan", "A fault plan for raftcheck", (*builder).plan},
	{"suite", "A suite for raftcheck", (*builder).suite},
	{"known", "Known issues for raftcheck", (*builder).known},
	{"regression", "A regression file for raftcheck", (*builder).regression},
}

// Kinds returns the names of the kinds of file.
func Kinds() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Generate returns the schema of a kind of file as indented JSON.
func Generate(name string) ([]byte, error) {
	i := slices.Index(Kinds(), name)
	if i < 0 {
		return nil, fmt.Errorf("unknown file format %q%s", name, phrase.Suggest(name, Kinds()))
	}
	b, err := newBuilder()
	if err != nil {
		return nil, err
	}
	s := kinds[i].build(b)
	s.Version, s.Title, s.Definitions = dialect, kinds[i].title, b.definitions
	s.Type, s.Extras = "object", nil // unlike a key, a file must not be empty
	s.PatternProperties = map[string]*jsonschema.Schema{
		"^x-": {Description: "Ignored; a place for YAML anchors."},
	}
	text, err := json.MarshalIndent(s, "", "  ")
	return append(text, '\n'), err
}

func (b *builder) system() *jsonschema.Schema {
	// The type of the file is not exported, since it would become a part of the Go API.
	file, _ := reflect.TypeFor[described.System]().FieldByName("spec")
	return b.object(file.Type)
}

func (b *builder) settings() *jsonschema.Schema {
	return b.withSettings(b.object(reflect.TypeFor[settingsFile]()))
}

// The readers of these files decode them key by key, and have no struct from which to derive a
// schema. The types below stand in for such structs. Tests check that they have the readers' keys.
type (
	settingsFile struct {
		Known string `json:"known"`
	}
	planFile struct {
		KeepMajority bool                 `json:"keep_majority"`
		Steps        []nemesis.Step       `json:"steps" jsonschema:"required"`
		Client       []nemesis.ClientStep `json:"client_steps"`
	}
	knownFile struct {
		Known knownissue.Issues `json:"known"`
	}
	regressionFile struct {
		Failure        string             `json:"failure"`
		Checkers       []string           `json:"checkers"`
		Promised       string             `json:"promised"`
		Alarms         sut.Alarms         `json:"alarms"`
		Compared       failure.Comparison `json:"compared"`
		OptionalFaults []string           `json:"optional_faults"`
		OtherFailures  []string           `json:"other_failures"`
		FailureRate    string             `json:"failure_rate"`
		MeasuredOn     []string           `json:"measured_on"`
		Runs           int                `json:"runs"`
		Steps          []nemesis.Step     `json:"steps"`
		Story          storyList          `json:"story"`
		Repeat         int                `json:"repeat"`
		RepeatEvery    time.Duration      `json:"repeat_every"`
		Focused        bool               `json:"focused"`
	}
	storyList []any
	suiteFile struct {
		Seeds       []uint64          `json:"seeds"`
		NewSeeds    int               `json:"new_seeds"`
		Owners      map[string]string `json:"owners"`
		Known       string            `json:"known"`
		Regressions []string          `json:"regressions"`
		Budget      time.Duration     `json:"budget"`
		Retention   suiteRetention    `json:"retention"`
	}
	suiteRetention struct {
		Nights int    `json:"nights"`
		Size   string `json:"size"`
	}
	suiteControls struct {
		Accept []string `json:"accept"`
	}
	suiteEntry struct {
		Name string `json:"name"`
	}
)

func (b *builder) plan() *jsonschema.Schema { return b.object(reflect.TypeFor[planFile]()) }

func (b *builder) known() *jsonschema.Schema {
	s := b.object(reflect.TypeFor[knownFile]())
	b.definitions["issue"].Required = []string{"name", "until"}
	return s
}

func (b *builder) regression() *jsonschema.Schema {
	return b.withSettings(b.object(reflect.TypeFor[regressionFile]()))
}

func (b *builder) suite() *jsonschema.Schema {
	s := b.object(reflect.TypeFor[suiteFile]())
	entry := b.define("entry", b.withSettings(b.object(reflect.TypeFor[suiteEntry]())))
	search := b.withSettings(closedObject(), "seed", "plan", "system", "binary", "image", "dockerfile")
	s.Properties.Set("systems", oneOrList(anyOf(b.scalar("string"), entry)))
	s.Properties.Set("workloads", oneOrList(anyOf(b.scalar("string"), entry)))
	s.Properties.Set("faults", oneOrList(anyOf(entry, b.faults())))
	s.Properties.Set("search", anyOf(b.nullable("boolean"), search))
	s.Properties.Set("controls",
		anyOf(b.nullable("boolean"), b.object(reflect.TypeFor[suiteControls]())))
	b.describe("suiteFile", s)
	return b.withSettings(s, "system", "workload", "faults", "seed", "plan")
}
