package schema

import (
	_ "embed" // for the descriptions
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/invopop/jsonschema"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
)

//go:embed descriptions.yaml
var descriptions string

// builder builds the schema of one kind of file.
type builder struct {
	descriptions map[string]map[string]string // by section and key, see descriptions.yaml
	definitions  jsonschema.Definitions
}

func newBuilder() (*builder, error) {
	file, err := yamldoc.Parse("descriptions.yaml", descriptions)
	if err != nil {
		return nil, err
	}
	b := &builder{definitions: jsonschema.Definitions{}}
	return b, file.Decode(&b.descriptions)
}

// object returns the schema of what [yamldoc.Value.Decode] accepts for a struct type, and defines
// the types that the struct refers to.
func (b *builder) object(t reflect.Type) *jsonschema.Schema {
	r := jsonschema.Reflector{Anonymous: true, RequiredFromJSONSchemaTags: true,
		Mapper: b.customSchema, Namer: definitionName}
	root := r.ReflectFromType(t)
	for name, s := range root.Definitions {
		b.definitions[name] = b.toYAMLSchema(name, s)
	}
	name := strings.TrimPrefix(root.Ref, definitionPrefix)
	s := b.definitions[name]
	delete(b.definitions, name)
	return s
}

// definitionName returns the name of a type in a schema. The types of package sysfile begin in
// lower case there, whether or not they are exported.
func definitionName(t reflect.Type) string {
	if path.Base(t.PkgPath()) != "sysfile" {
		return t.Name()
	}
	name := strings.NewReplacer("SQL", "sql", "API", "api").Replace(t.Name())
	return strings.ToLower(name[:1]) + name[1:]
}

// positionType marks a field that receives the position of its struct, and is not a key.
const positionType = "position"

// customSchema returns the schema of a type that is not written as its Go definition suggests, or
// nil.
func (b *builder) customSchema(t reflect.Type) *jsonschema.Schema {
	switch t {
	case reflect.TypeFor[yamldoc.Value]():
		return &jsonschema.Schema{Type: positionType}
	case reflect.TypeFor[time.Duration]():
		return b.nullable("duration")
	case reflect.TypeFor[storyList]():
		return &jsonschema.Schema{Extras: map[string]any{"type": "array"}}
	case reflect.TypeFor[nemesis.Target]():
		return oneOrList(b.nullable("string"))
	case reflect.TypeFor[nemesis.Params]():
		return &jsonschema.Schema{Type: "object", AdditionalProperties: b.faults()}
	}
	decodesItself := reflect.PointerTo(t).Implements(reflect.TypeFor[yamldoc.Decoder]())
	if t.Kind() == reflect.Struct && decodesItself { // a template
		return b.nullable("string")
	}
	return nil
}

// toYAMLSchema turns the schema of a type's JSON into the schema of its YAML, by the rules of
// [yamldoc.Value.Decode], and adds the descriptions of a section.
func (b *builder) toYAMLSchema(section string, s *jsonschema.Schema) *jsonschema.Schema {
	switch s.Type {
	case "": // a reference, or any value
		return s
	case "array":
		return oneOrList(b.toYAMLSchema(section, s.Items))
	case "object":
		return b.objectToYAMLSchema(section, s)
	}
	if b.descriptions[section] == nil {
		return b.nullable(s.Type)
	}
	// A scalar with a section of its own is an enumeration, whose values the section describes.
	var values []any
	var meanings []string
	for _, value := range slices.Sorted(maps.Keys(b.descriptions[section])) {
		values = append(values, value)
		meanings = append(meanings, b.descriptions[section][value])
	}
	return &jsonschema.Schema{Enum: append(values, "", nil),
		Extras: map[string]any{"enumDescriptions": meanings}}
}

// objectToYAMLSchema is [builder.toYAMLSchema] for a struct or a map.
func (b *builder) objectToYAMLSchema(section string, s *jsonschema.Schema) *jsonschema.Schema {
	out := closedObject()
	out.Type, out.Extras = "", types("object", "null")
	out.Required = s.Required
	add := func(key string, value *jsonschema.Schema) {
		out.Properties.Set(key, b.toYAMLSchema(section+"."+key, new(*value)))
	}
	switch {
	case s.Properties != nil: // a struct
		for key, value := range s.Properties.FromOldest() {
			short, isNanoseconds := strings.CutSuffix(key, "_ns")
			if value.Type != positionType {
				add(short, value)
			}
			if isNanoseconds {
				out.Properties.Set(key, alias(b.nullable("integer"), short+", in nanoseconds"))
			}
		}
	case b.descriptions[section] != nil: // a map with fixed keys
		for _, key := range slices.Sorted(maps.Keys(b.descriptions[section])) {
			add(key, s.AdditionalProperties)
		}
	default:
		out.Properties, out.AdditionalProperties = nil, b.toYAMLSchema("", s.AdditionalProperties)
		return out
	}
	b.describe(section, out)
	return out
}

// describe gives the keys of an object the descriptions of a section.
func (b *builder) describe(section string, s *jsonschema.Schema) {
	for key, text := range b.descriptions[section] {
		if value, ok := s.Properties.Get(key); ok {
			value.Description = text
		}
	}
}
