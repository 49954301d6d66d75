package apidraft

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// openAPI reads an OpenAPI 3 or Swagger 2 description.
type openAPI struct {
	documents
	root   *node
	shapes map[*node]*shape // so that converting a recursive schema terminates
}

// readOpenAPI returns the operations of a description, in its order.
func readOpenAPI(path string, b *budget) (all []*operation, err error) {
	d := &openAPI{documents: documents{b, map[string]*node{}}, shapes: map[*node]*shape{}}
	if d.root, err = d.read(filepath.Clean(path)); err != nil {
		return nil, err
	}
	if d.root.at("openapi") == nil && d.root.at("swagger") == nil {
		return nil, fmt.Errorf(`%s: want a .proto file, or a file with the key "openapi" or "swagger"`,
			path)
	}
	for route, item := range d.root.at("paths").all {
		broken := &operation{method: "GET", path: route}
		if item = d.resolve(item, broken); broken.whyNot != "" {
			all = append(all, broken)
		}
		for _, method := range []string{"get", "post", "put", "patch", "delete"} {
			if o := item.at(method); o != nil && strings.HasPrefix(route, "/") {
				op := d.operation(o, item)
				op.method, op.path = strings.ToUpper(method), d.basePath(o, item)+route
				if err := b.check(path + ": " + op.place()); err != nil {
					return nil, err
				}
				all = append(all, op)
			}
		}
	}
	return all, nil
}

// resolve follows the references from n. If one is broken, op becomes a comment.
func (d *openAPI) resolve(n *node, op *operation) *node {
	const maxReferences = 20
	for i := 0; i < maxReferences && n.at("$ref").text() != ""; i++ {
		var err error
		if n, err = d.target(n); err != nil {
			op.whyNot = reasonBroken + err.Error()
		}
	}
	return n
}

// basePath returns the path with which the route of an operation begins.
func (d *openAPI) basePath(o, item *node) string {
	base := d.root.at("basePath").text()
	server := cmp.Or(o.at("servers", "0"), item.at("servers", "0"), d.root.at("servers", "0"))
	address := pathParam.ReplaceAllStringFunc(server.at("url").text(), func(variable string) string {
		return cmp.Or(server.at("variables", strings.Trim(variable, "{}"), "default").text(), "0")
	})
	if u, err := url.Parse(address); err == nil && strings.HasPrefix(u.Path, "/") {
		base = u.Path
		if namesHost(base) && !strings.HasSuffix(server.at("url").text(), base) {
			base = "" // the default of a variable has put a host into the path
		}
	}
	return strings.TrimSuffix("/"+strings.Trim(base, "/"), "/")
}

// operation converts an operation of a route.
func (d *openAPI) operation(o, item *node) *operation {
	op := &operation{}
	o = d.resolve(o, op)
	op.name = o.at("operationId").text()
	consumes := cmp.Or(o.at("consumes"), d.root.at("consumes"))
	var types []string
	for _, name := range consumes.all {
		types = append(types, name.text())
	}
	seen := map[[2]string]bool{} // an operation's own parameters replace those of its route
	for _, parameters := range []*node{o.at("parameters"), item.at("parameters")} {
		for _, p := range parameters.all {
			p = d.resolve(p, op)
			id := [2]string{p.at("in").text(), p.at("name").text()}
			if !seen[id] && d.spend(partValues) {
				seen[id] = true
				d.addParameter(op, p, types)
			}
		}
	}
	content := d.resolve(o.at("requestBody"), op).at("content")
	if content != nil && len(content.keys) > 0 {
		media := content.at(bestType(content.keys))
		d.addBody(op, bestType(content.keys), d.withExamples(media.at("schema"), media))
	}
	for status, response := range o.at("responses").all {
		d.addResponse(op, status, d.resolve(response, &operation{}))
	}
	d.addLogin(op, cmp.Or(o.at("security"), d.root.at("security")))
	return op
}

// bestType returns the media type that a request can best be drafted for.
func bestType(types []string) string {
	for _, part := range []string{jsonType, "merge-patch+json", "json", "*/*", "urlencoded", "form"} {
		i := slices.IndexFunc(types, func(t string) bool { return strings.Contains(t, part) })
		if i >= 0 {
			return types[i]
		}
	}
	return append(types, jsonType)[0]
}

const jsonType, formType = "application/json", "application/x-www-form-urlencoded"

// addParameter adds a parameter. types has the media types of a body in Swagger.
func (d *openAPI) addParameter(op *operation, p *node, types []string) {
	f := field{name: p.at("name").text(), required: p.at("required").text() == "true",
		shape: d.withExamples(cmp.Or(p.at("schema"), p.at("content", jsonType, "schema"), p), p)}
	switch in := p.at("in").text(); {
	case in == "body" && !slices.ContainsFunc(op.inputs, field.isBody):
		d.addBody(op, bestType(types), f.shape)
	case in == "formData":
		op.mediaType, f.in = formType, inForm
		if !slices.Contains(types, formType) && slices.Contains(types, "multipart/form-data") {
			op.mediaType = "multipart/form-data"
		}
	case in == "query" && f.flat(d.budget).kind == object && p.at("content") == nil:
		format := "%[2]s"
		if p.at("style").text() == "deepObject" {
			format = "%s[%s]"
		}
		d.addFields(op, f, inQuery, format)
	case in == "path", in == "query":
		f.in = in
	case in == "header" && f.required && !slices.Contains(
		[]string{"accept", "content-type", "content-length", "authorization"}, strings.ToLower(f.name)):
		f.in = inHeaders
	}
	if f.in != "" {
		op.inputs = append(op.inputs, f)
	}
}

// addFields adds each field of an object as an input. format makes its name from both names.
func (d *openAPI) addFields(op *operation, whole field, in, format string) {
	for _, f := range d.fieldsOf(whole.shape) {
		f.required = whole.required && slices.Contains(whole.shape.required, f.name)
		f.name, f.in = fmt.Sprintf(format, whole.name, f.name), in
		op.inputs = append(op.inputs, f)
	}
	op.whyNot = cmp.Or(op.whyNot, whole.whyNot)
}

func (d *openAPI) addBody(op *operation, mediaType string, s *shape) {
	op.mediaType = strings.Replace(mediaType, "*/*", jsonType, 1)
	body := field{name: "body", shape: s, required: true, in: inJSON}
	switch {
	case strings.Contains(mediaType, "form"):
		d.addFields(op, body, inForm, "%[2]s")
		return
	case !strings.Contains(op.mediaType, "json"):
		body.in, body.shape = inBody, &shape{whyNot: s.flat(d.budget).whyNot}
	case s.flat(d.budget).kind == unknown && len(s.alternatives)+len(s.enum) == 0:
		body.shape = s.with(anyObject(), d.budget)
	}
	op.inputs = append(op.inputs, body)
}

func (d *openAPI) addResponse(op *operation, status string, response *node) {
	var types []string
	for name := range response.at("content").all {
		types = append(types, name)
	}
	best := bestType(types)
	if status == "101" || strings.Contains(best, "event-stream") || strings.Contains(best, "ndjson") {
		op.whyNot = reasonStream
	}
	if !strings.HasPrefix(status, "2") {
		return
	}
	if schema := cmp.Or(response.at("schema"), response.at("content", best, "schema")); schema != nil {
		op.response = cmp.Or(op.response, d.shapeOf(schema))
	}
	for name := range response.at("headers").all {
		op.headers = append(op.headers, name)
		if strings.EqualFold(name, "location") {
			op.hasLocation, op.polls = op.hasLocation || status != "202", op.polls || status == "202"
		}
	}
}

// addLogin notes the first header among the ways to log in.
func (d *openAPI) addLogin(op *operation, security *node) {
	schemes := cmp.Or(d.root.at("components", "securitySchemes"), d.root.at("securityDefinitions"))
	for _, requirement := range security.all {
		for name := range requirement.all {
			scheme := d.resolve(schemes.at(name), &operation{})
			header, value := "Authorization", "Bearer {{.}}"
			switch kind := strings.ToLower(scheme.at("type").text() + scheme.at("scheme").text()); {
			case kind == "apikey" && scheme.at("in").text() == "header":
				header, value = scheme.at("name").text(), "{{.}}"
			case strings.HasSuffix(kind, "basic"):
				value = "Basic {{b64 .}}"
			case kind != "httpbearer" && kind != "oauth2" && kind != "openidconnect":
				continue
			}
			if headerName.MatchString(header) && op.login == "" {
				op.login = header + ": " + yamldoc.Scalar("{{with .Options.token}}"+value+"{{end}}")
			}
		}
	}
}
