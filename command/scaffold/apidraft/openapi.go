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
	"regexp"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi2conv"
	"github.com/getkin/kin-openapi/openapi3"
)

// readOpenAPI returns the operations of an OpenAPI 3 or Swagger 2 file.
func readOpenAPI(path string, b *budget) (all []*operation, _ error) {
	files := documents{b, map[string]*document{}, map[string]bool{}}
	file := files.read(path)
	if file.err != nil {
		return nil, file.err
	}
	doc, base, err := files.load(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	shapes, items := schemaShapes{b, map[*openapi3.Schema]*shape{}}, doc.Paths.Map()
	for _, route := range slices.Sorted(maps.Keys(items)) {
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut,
			http.MethodPatch, http.MethodDelete} {
			if item := items[route]; item != nil && item.GetOperation(method) != nil {
				op := shapes.operation(item.GetOperation(method), item.Parameters)
				op.method, op.path = method, strings.TrimSuffix(base, "/")+route
				if err := b.check(path + ": " + op.place()); err != nil {
					return nil, err
				}
				all = append(all, op)
			}
		}
	}
	return all, nil
}

// load returns a description as OpenAPI 3, and the path with which all its routes begin.
func (all documents) load(file *document) (doc *openapi3.T, base string, err error) {
	defer func() {
		if p := recover(); p != nil { // the library assumes that some parts are present
			err = fmt.Errorf("this is not valid OpenAPI or Swagger: %v", p)
		}
	}()
	location := &url.URL{Path: filepath.ToSlash(file.path)}
	loader := openapi3.NewLoader()
	loader.ReadFromURIFunc = all.readReferenced
	version := versionKey.FindString(file.text)
	if version == "" {
		return nil, "", errors.New(`want a .proto file, or a file with the key "openapi" or "swagger"`)
	}
	if strings.Contains(version, "openapi") {
		if doc, err = loader.LoadFromDataWithPath([]byte(file.text), location); err != nil {
			return nil, "", err
		}
		base, _ = doc.Servers.BasePath() // without a usable server, routes begin at the root
		if namesHost(base) && !strings.HasSuffix(doc.Servers[0].URL, base) {
			base = "" // the default of a variable has put a host into the path
		}
		return doc, base, nil
	}
	var swagger openapi2.T
	asJSON, err := json.Marshal(withStringKeys(file.root)) // the type knows only JSON
	if err == nil {
		err = json.Unmarshal(asJSON, &swagger)
	}
	if err != nil {
		return nil, "", err
	}
	doc, err = openapi2conv.ToV3WithLoader(&swagger, loader, location)
	return doc, swagger.BasePath, err
}

// withStringKeys turns keys such as the status 200, and versions such as 2.0, into strings.
func withStringKeys(v any) any {
	switch v := v.(type) {
	case map[any]any:
		return withStringKeys(partsOf(v))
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
type schemaShapes struct {
	*budget
	known map[*openapi3.Schema]*shape
}

// operation converts an operation. shared are the parameters of its route.
func (shapes schemaShapes) operation(o *openapi3.Operation, shared openapi3.Parameters) *operation {
	op := &operation{name: o.OperationID}
	for _, ref := range slices.Concat(o.Parameters, shared) {
		if !shapes.spend(1 + len(op.query)/valueBytes) {
			break
		}
		p := ref.Value
		f := field{name: p.Name, shape: new(*shapes.of(p.Schema)), required: p.Required}
		if p.Example != nil {
			f.examples = f.admit(p.Example)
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
	if s, ok := shapes.known[schema]; ok {
		return s
	}
	s := &shape{}
	shapes.known[schema] = s
	alternatives := slices.Concat(schema.OneOf, schema.AnyOf)
	for _, ref := range slices.Concat(schema.AllOf, alternatives[:min(len(alternatives), 1)]) {
		part := *shapes.of(ref)
		part.fields = mergeFields(shapes.fieldsOf(s), shapes.fieldsOf(&part))
		s.takesHost = s.takesHost || part.takesHost
		part.takesHost = s.takesHost
		if s.kind == text || part.kind != text { // a schema without a type has the kind text
			*s = part
		}
	}
	shapes.addOwnKeys(s, schema)
	return s
}

// mergeFields returns the fields of two schemas. A name that both have appears once, so that the
// fields of a common base do not double with each level of inheritance.
func mergeFields(first, second []field) (all []field) {
	index := map[string]int{}
	for _, f := range slices.Concat(first, second) {
		if i, ok := index[f.name]; ok {
			all[i].required = all[i].required || f.required
		} else {
			index[f.name] = len(all)
			all = append(all, f)
		}
	}
	return all
}

// hostFormat matches the formats of a URL or a host.
var hostFormat = regexp.MustCompile(`^(ur[il]|iri|ipv[46]|(idn-)?hostname)\b`)

// addOwnKeys adds a schema's own keywords to s, which has the result of its allOf, oneOf and anyOf.
func (shapes schemaShapes) addOwnKeys(s *shape, schema *openapi3.Schema) {
	s.format, s.minimum = cmp.Or(schema.Format, s.format), cmp.Or(schema.Min, s.minimum)
	s.hasPattern = s.hasPattern || schema.Pattern != ""
	if len(schema.Enum) > 0 {
		s.enum = s.admit(schema.Enum...)
	}
	examples := slices.Concat(s.examples, schema.Examples, []any{schema.Example})
	s.examples = s.admit(slices.DeleteFunc(examples, func(v any) bool { return v == nil })...)
	s.admit(schema.Default, schema.Const) // they are never sent, but may be URLs
	s.takesHost = s.takesHost || hostFormat.MatchString(s.format)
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
	s.fields = slices.DeleteFunc(s.fields,
		func(f field) bool { return schema.Properties[f.name] != nil })
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		property := schema.Properties[name]
		s.fields = append(s.fields, field{name: name, shape: shapes.of(property),
			readOnly: property.Value != nil && property.Value.ReadOnly})
	}
	if !shapes.spend(len(s.fields) * len(schema.Required) / valueBytes) {
		return
	}
	for i := range s.fields {
		s.fields[i].required = s.fields[i].required || slices.Contains(schema.Required, s.fields[i].name)
	}
}
