package schema

import (
	"reflect"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/settings"
)

// withSettings adds the settings of a run to the keys of s, except for some flags, and returns s.
func (b *builder) withSettings(s *jsonschema.Schema, except ...string) *jsonschema.Schema {
	settings.Flags(new(config.Default())).VisitAll(func(f *pflag.Flag) {
		if slices.Contains(except, f.Name) {
			return
		}
		keys, value := settings.Keys(f), b.flagValue(f)
		_, usage := pflag.UnquoteUsage(f)
		value.Description = strings.ToUpper(usage[:1]) + strings.ReplaceAll(usage[1:], "\n", " ") + "."
		s.Properties.Set(keys[0], value)
		for _, key := range keys[1:] {
			s.Properties.Set(key, alias(b.flagValue(f), keys[0]))
		}
	})
	b.describe("settings", s)
	return s
}

// flagValue returns the schema of what [settings.Set] accepts for a flag.
func (b *builder) flagValue(f *pflag.Flag) *jsonschema.Schema {
	text := b.define("strings", oneOrList(b.scalar("string")))
	switch f.Name {
	case "faults":
		return b.faults()
	case "load":
		return anyOf(b.load(), text)
	case "system-option":
		return anyOf(&jsonschema.Schema{Type: "object", AdditionalProperties: text}, text)
	}
	switch f.Value.Type() {
	case "int", "uint64":
		return b.scalar("integer")
	case "float64":
		return b.scalar("number")
	case "bool":
		return b.scalar("boolean")
	case "duration":
		if f.DefValue == "auto" {
			return anyOf(b.scalar("duration"), &jsonschema.Schema{Const: f.DefValue})
		}
		return b.scalar("duration")
	}
	return text
}

// load returns the schema of the setting load as a map, whose keys may have dashes or underscores.
func (b *builder) load() *jsonschema.Schema {
	fields, s := b.object(reflect.TypeFor[config.Load]()).Properties, closedObject()
	for _, name := range config.LoadNames() {
		key := strings.ReplaceAll(name, "-", "_")
		s.Properties.Set(key, fields.Value(key))
		if name != key {
			s.Properties.Set(name, alias(fields.Value(key), key))
		}
	}
	return b.define("load", s)
}
