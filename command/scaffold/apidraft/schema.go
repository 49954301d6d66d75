package apidraft

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// hostFormat matches the formats of a URL or a host.
	hostFormat = regexp.MustCompile(`^(ur[il]|iri|ipv[46]|(idn-)?hostname)\b`)
	// quoted matches a word that the description of a field quotes, which may be a valid value.
	quoted = regexp.MustCompile("[\"'`]([\\w*/-]{1,40})[\"'`]")
)

// anyObject returns the shape of an object whose fields are not described.
func anyObject() *shape {
	return &shape{kind: dictionary, fields: []field{{name: names[0], shape: &shape{}}}}
}

// shapeOf returns the shape of a JSON schema.
func (d *openAPI) shapeOf(n *node) *shape {
	if s, ok := d.shapes[n]; ok {
		return s
	}
	s := &shape{}
	d.shapes[n] = s
	if !d.spend(partValues) {
		return s
	}
	if n.at("$ref").text() != "" {
		target, err := d.target(n)
		if s.bases = []*shape{d.shapeOf(target)}; err != nil {
			s.whyNot = reasonBroken + err.Error()
		}
	}
	for _, base := range n.at("allOf").all {
		s.bases = append(s.bases, d.shapeOf(base))
	}
	for _, key := range []string{"oneOf", "anyOf"} {
		for _, other := range n.at(key).all {
			isNull := other.at("type") != nil && slices.Contains([]string{"", "null"}, typeOf(other))
			if !isNull && len(s.alternatives) < maxAlternatives {
				s.alternatives = append(s.alternatives, d.shapeOf(other))
			}
		}
	}
	if len(s.alternatives) == 1 {
		s.bases, s.alternatives = append(s.bases, s.alternatives[0]), nil
	}
	d.addType(s, n)
	d.addValues(s, n)
	return s
}

// typeOf returns the first type of a schema other than null, or "".
func typeOf(n *node) string {
	for _, name := range n.at("type").all {
		if name.text() != "null" && name.text() != "" {
			return name.text()
		}
	}
	return n.at("type").text()
}

// addType adds what a schema says about the type and the parts of its values.
func (d *openAPI) addType(s *shape, n *node) {
	s.format, s.readOnly = n.at("format").text(), n.at("readOnly").text() == "true"
	for name, property := range n.at("properties").all {
		s.fields = append(s.fields, field{name: name, shape: d.shapeOf(property)})
	}
	for _, name := range n.at("required").all {
		s.required = append(s.required, name.text())
	}
	d.spend(len(s.fields) + len(s.required))
	switch name, others := typeOf(n), n.at("additionalProperties"); {
	case name == "integer", name == "number":
		s.kind = number
	case name == "string" && strings.HasSuffix(s.format, "int64"):
		s.kind = quotedNumber
	case name == "string":
		s.kind = text
	case name == "boolean":
		s.kind = boolean
	case name == "array", n.at("items") != nil:
		s.kind, s.element = list, d.shapeOf(n.at("items"))
	case len(s.fields) > 0, others.text() == "false":
		s.kind = object
	case name == "object", others != nil:
		s.kind, s.fields = dictionary, []field{{name: names[0], shape: d.shapeOf(others)}}
	}
}

// addValues adds what a schema says about the values themselves.
func (d *openAPI) addValues(s *shape, n *node) {
	numberAt := func(key string) (float64, bool) {
		v, err := strconv.ParseFloat(n.at(key).text(), 64)
		return v, err == nil && math.Abs(v) < 1<<53
	}
	bound := func(key, exclusiveKey string, step float64) *float64 {
		if v, ok := numberAt(exclusiveKey); ok {
			return new(v + step)
		}
		v, ok := numberAt(key)
		if n.at(exclusiveKey).text() == "true" {
			v += step
		}
		return map[bool]*float64{true: &v}[ok]
	}
	count := func(key string, limit float64) int {
		v, _ := numberAt(key)
		return int(min(max(v, 0), limit))
	}
	s.minimum, s.maximum = bound("minimum", "exclusiveMinimum", 1),
		bound("maximum", "exclusiveMaximum", -1)
	s.minLength, s.maxLength = count("minLength", maxTextLength), count("maxLength", maxTextLength)
	s.minItems, s.pattern = count("minItems", maxRequired), n.at("pattern").text()
	s.enum = s.admitEnum(append(d.valuesIn(n.at("enum")), n.at("const").value(d.budget, maxDepth)))
	s.examples = s.admit(append(d.valuesIn(n.at("examples")),
		n.at("example").value(d.budget, maxDepth))...)
	s.hints = s.admit(n.at("default").value(d.budget, maxDepth))
	description := n.at("description").text()
	d.spend(len(description) / valueBytes)
	for _, m := range quoted.FindAllStringSubmatch(description, maxAlternatives) {
		s.hints = append(s.hints, s.admit(m[1])...)
	}
	if hostFormat.MatchString(s.format) {
		s.whyNot = reasonCommand
	}
}

// valuesIn returns the elements of a list.
func (d *openAPI) valuesIn(n *node) []any {
	values, _ := n.value(d.budget, maxDepth).([]any)
	return values
}

// withExamples returns the shape of a schema, with the examples of its parameter or its media type.
func (d *openAPI) withExamples(schema, owner *node) *shape {
	s := &shape{bases: []*shape{d.shapeOf(schema)}}
	values := []any{owner.at("example").value(d.budget, maxDepth)}
	for _, example := range owner.at("examples").all {
		values = append(values, d.resolve(example, &operation{}).at("value").value(d.budget, maxDepth))
	}
	s.examples = s.admit(values...)
	return s
}
