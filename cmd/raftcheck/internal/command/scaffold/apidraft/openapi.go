package apidraft

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi2conv"
	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v4"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// readOpenAPI returns the operations of an OpenAPI 3 or Swagger 2 file.
func readOpenAPI(path string) (all []*operation, _ error) {
	content, err := yamldoc.ReadLargeText(path, maxFileBytes)
	if err != nil {
		return nil, err
	}
	doc, base, err := load(path, content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	shapes, items := schemaShapes{}, doc.Paths.Map()
	for _, route := range slices.Sorted(maps.Keys(items)) {
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut,
			http.MethodPatch, http.MethodDelete} {
			if item := items[route]; item != nil && item.GetOperation(method) != nil {
				op := shapes.operation(item.GetOperation(method), item.Parameters)
				op.method, op.path = method, strings.TrimSuffix(base, "/")+route
				all = append(all, op)
			}
		}
	}
	return all, nil
}

// load returns a description as OpenAPI 3, and the path with which all its routes begin.
func load(path, content string) (doc *openapi3.T, base string, err error) {
	defer func() {
		if p := recover(); p != nil { // the library assumes that some parts are present
			err = fmt.Errorf("this is not valid OpenAPI or Swagger: %v", p)
		}
	}()
	location := &url.URL{Path: filepath.ToSlash(path)}
	loader := openapi3.NewLoader()
	loader.ReadFromURIFunc = readLocalFile
	version := versionKey.FindString(content)
	if version == "" {
		return nil, "", errors.New(`want a .proto file, or a file with the key "openapi" or "swagger"`)
	}
	if strings.Contains(version, "openapi") {
		if doc, err = loader.LoadFromDataWithPath([]byte(content), location); err != nil {
			return nil, "", err
		}
		base, _ = doc.Servers.BasePath() // without a usable server, routes begin at the root
		return doc, base, nil
	}
	var swagger openapi2.T
	if err := decode([]byte(content), &swagger); err != nil {
		return nil, "", err
	}
	doc, err = openapi2conv.ToV3WithLoader(&swagger, loader, location)
	return doc, swagger.BasePath, err
}

// readLocalFile reads the file that a $ref names.
func readLocalFile(_ *openapi3.Loader, location *url.URL) ([]byte, error) {
	if location.Host != "" || location.Scheme != "" {
		return nil, fmt.Errorf("a $ref names %s, and raftcheck fetches nothing; save that file beside "+
			"the description, and change the $ref", location.Redacted())
	}
	content, err := yamldoc.ReadLargeText(filepath.FromSlash(location.Path), maxFileBytes)
	return []byte(content), err
}

// decode decodes JSON or YAML into a type that knows only JSON.
func decode(content []byte, into any) (err error) {
	if !json.Valid(content) {
		var doc any
		if err := yaml.Unmarshal(content, &doc); err != nil {
			return err
		}
		if content, err = json.Marshal(withStringKeys(doc)); err != nil {
			return err
		}
	}
	return json.Unmarshal(content, into)
}

// withStringKeys turns keys such as the status 200, and versions such as 2.0, into strings.
func withStringKeys(v any) any {
	switch v := v.(type) {
	case map[any]any:
		converted := map[string]any{}
		for key, value := range v {
			converted[fmt.Sprint(key)] = value
		}
		return withStringKeys(converted)
	case map[string]any:
		for key, value := range v {
			v[key] = withStringKeys(value)
			if _, isNumber := value.(float64); isNumber && (key == "swagger" || key == "version") {
				v[key] = fmt.Sprint(value)
			}
		}
	case []any:
		for i := range v {
			v[i] = withStringKeys(v[i])
		}
	}
	return v
}

// schemaShapes caches the shape of each schema, so that converting a recursive schema terminates.
type schemaShapes map[*openapi3.Schema]*shape

// operation converts an operation. shared are the parameters of its route.
func (shapes schemaShapes) operation(o *openapi3.Operation, shared openapi3.Parameters) *operation {
	op := &operation{name: o.OperationID}
	for _, ref := range slices.Concat(o.Parameters, shared) {
		p := ref.Value
		f := field{name: p.Name, shape: new(*shapes.of(p.Schema)), required: p.Required}
		if p.Example != nil {
			f.examples = []any{p.Example}
		}
		isOverridden := slices.ContainsFunc(op.query, func(q field) bool { return q.name == p.Name })
		if p.In == openapi3.ParameterInPath {
			op.pathParams = append(op.pathParams, f)
		} else if p.In == openapi3.ParameterInQuery && !isOverridden {
			op.query = append(op.query, f)
		}
	}
	if o.RequestBody != nil && len(o.RequestBody.Value.Content) > 0 {
		content := o.RequestBody.Value.Content
		op.body = shapes.ofJSON(content)
		op.hasRawBody = op.body == nil
		if hasType(content, "form") && op.hasRawBody {
			op.whyNot = "it takes a form"
		}
	}
	responses := o.Responses.Map()
	for _, status := range slices.Sorted(maps.Keys(responses)) {
		content := responses[status].Value.Content
		isStream := status == "101" || hasType(content, "event-stream") || hasType(content, "ndjson")
		if isStream {
			op.whyNot = reasonStream
		} else if strings.HasPrefix(status, "2") {
			op.response = cmp.Or(op.response, shapes.ofJSON(content))
		}
	}
	return op
}

func hasType(content openapi3.Content, part string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(content)),
		func(name string) bool { return strings.Contains(name, part) })
}

// ofJSON returns the shape of the content as JSON, or nil if it has no such form.
func (shapes schemaShapes) ofJSON(content openapi3.Content) *shape {
	for _, name := range slices.Sorted(maps.Keys(content)) {
		if media := content[name]; media != nil && (strings.Contains(name, "json") || name == "*/*") {
			return shapes.of(media.Schema)
		}
	}
	return nil
}

// of returns the shape of a schema. Of several alternatives, it takes the first.
func (shapes schemaShapes) of(ref *openapi3.SchemaRef) *shape {
	if ref == nil || ref.Value == nil {
		return &shape{}
	}
	schema := ref.Value
	if s, ok := shapes[schema]; ok {
		return s
	}
	s := &shape{}
	shapes[schema] = s
	alternatives := slices.Concat(schema.OneOf, schema.AnyOf)
	for _, ref := range slices.Concat(schema.AllOf, alternatives[:min(len(alternatives), 1)]) {
		part := *shapes.of(ref)
		part.fields = slices.Concat(s.fields, part.fields)
		if s.kind == text || part.kind != text { // a schema without a type has the kind text
			*s = part
		}
	}
	shapes.addOwnKeys(s, schema)
	return s
}

// addOwnKeys adds a schema's own keywords to s, which has the result of its allOf, oneOf and anyOf.
func (shapes schemaShapes) addOwnKeys(s *shape, schema *openapi3.Schema) {
	s.format, s.minimum = cmp.Or(schema.Format, s.format), cmp.Or(schema.Min, s.minimum)
	s.hasPattern = s.hasPattern || schema.Pattern != ""
	if len(schema.Enum) > 0 {
		s.enum = schema.Enum
	}
	s.examples = slices.DeleteFunc(slices.Concat(s.examples, schema.Examples, []any{schema.Example}),
		func(example any) bool { return example == nil })
	switch is := schema.Type.Includes; {
	case is(openapi3.TypeInteger), is(openapi3.TypeNumber):
		s.kind = number
	case is(openapi3.TypeString) && strings.HasSuffix(s.format, "int64"):
		s.kind = quotedNumber
	case is(openapi3.TypeBoolean):
		s.kind = boolean
	case is(openapi3.TypeArray):
		s.kind, s.element = list, shapes.of(schema.Items)
	case len(schema.Properties) == 0 && schema.AdditionalProperties.Schema != nil:
		s.kind, s.element = dictionary, shapes.of(schema.AdditionalProperties.Schema)
	case is(openapi3.TypeObject), len(schema.Properties) > 0:
		s.kind = object
	}
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		s.fields = slices.DeleteFunc(s.fields, func(f field) bool { return f.name == name })
		property := schema.Properties[name]
		s.fields = append(s.fields, field{name: name, shape: shapes.of(property),
			readOnly: property.Value != nil && property.Value.ReadOnly})
	}
	for i := range s.fields {
		s.fields[i].required = s.fields[i].required || slices.Contains(schema.Required, s.fields[i].name)
	}
}
