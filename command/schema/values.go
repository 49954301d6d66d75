package schema

import "github.com/invopop/jsonschema"

const definitionPrefix = "#/$defs/"

// define adds a definition, and returns a reference to it.
func (b *builder) define(name string, s *jsonschema.Schema) *jsonschema.Schema {
	b.definitions[name] = s
	return &jsonschema.Schema{Ref: definitionPrefix + name}
}

// scalar returns the schema of a "string", "integer", "number", "boolean" or "duration".
func (b *builder) scalar(name string) *jsonschema.Schema { return b.define(name, scalarOf(name)) }

// nullable is like [builder.scalar] for a key that may have no value.
func (b *builder) nullable(name string) *jsonschema.Schema {
	return b.define(name+"OrNull", scalarOf(name, "null"))
}

// scalarOf returns the schema of a scalar that may also have other types. The readers parse every
// scalar from its text, so a number may have quotes, and a string may look like a number.
func scalarOf(name string, others ...string) *jsonschema.Schema {
	s := &jsonschema.Schema{}
	accept := func(pattern, want string, unquoted ...string) {
		s.Pattern, s.Extras = pattern, types(append(append(unquoted, "string"), others...)...)
		s.Extras["patternErrorMessage"] = "Want " + want + "."
	}
	switch name {
	case "integer":
		accept(`^[-+]?([0-9][0-9_]*|0[xXoObB][0-9a-fA-F_]+)$`, "a whole number", "integer")
	case "number":
		accept(`^[-+]?([0-9][0-9_]*\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?$`, "a number", "number")
	case "boolean":
		accept(`^([01tTfF]|true|True|TRUE|false|False|FALSE)$`, "true or false", "boolean", "integer")
		s.Minimum, s.Maximum = "0", "1"
	case "duration":
		accept(`^[-+]?(0|(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$`,
			"a duration such as 30s or 500ms")
		return anyOf(s, &jsonschema.Schema{Type: "integer", Enum: []any{0},
			Extras: map[string]any{"errorMessage": s.Extras["patternErrorMessage"]}})
	default:
		s.Extras = types(append([]string{"string", "number", "boolean"}, others...)...)
	}
	return s
}

// faults returns the schema of what [yamldoc.Value.Text] accepts: a word, a fault that is written
// as a map, or a list of these values.
func (b *builder) faults() *jsonschema.Schema {
	self := &jsonschema.Schema{Ref: definitionPrefix + "words"}
	fault := closedObject()
	fault.Required, fault.AdditionalProperties = []string{"fault"}, self // other keys are parameters
	fault.Properties.Set("fault", b.scalar("string"))
	fault.Properties.Set("target", oneOrList(b.scalar("string")))
	fault.Properties.Set("params", &jsonschema.Schema{Type: "object", AdditionalProperties: self})
	b.describe("Step", fault)
	return b.define("words", anyOf(b.scalar("string"), fault, listOf(self)))
}

// alias returns s as the schema of another name for a key, which editors accept but do not offer.
func alias(s *jsonschema.Schema, of string) *jsonschema.Schema {
	return &jsonschema.Schema{AllOf: []*jsonschema.Schema{s}, Description: "The same as " + of + ".",
		Extras: map[string]any{"doNotSuggest": true}}
}

// closedObject returns the schema of a map that may have only the keys that the caller adds.
func closedObject() *jsonschema.Schema {
	return &jsonschema.Schema{Type: "object", Properties: jsonschema.NewProperties(),
		AdditionalProperties: jsonschema.FalseSchema}
}

func oneOrList(s *jsonschema.Schema) *jsonschema.Schema { return anyOf(listOf(s), s) }

func listOf(s *jsonschema.Schema) *jsonschema.Schema {
	return &jsonschema.Schema{Type: "array", Items: s}
}

func anyOf(all ...*jsonschema.Schema) *jsonschema.Schema { return &jsonschema.Schema{AnyOf: all} }

// types returns the keyword for several types, for which the library has no field.
func types(names ...string) map[string]any { return map[string]any{"type": names} }
