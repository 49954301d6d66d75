package apidraft

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v4"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// maxNesting bounds the nesting of a file, since the library decodes each level anew.
const maxNesting = 200

// keyPairs is the number of pairs of keys in a map that count as one value. The library compares
// all of them.
const keyPairs = 256

// documents reads the files of an OpenAPI description. The library cannot be stopped once it has a
// file, so documents first spends the budget on what the library will build from it.
type documents struct {
	*budget
	byPath map[string]*document
	open   map[string]bool // the references that are being followed
}

// document is a file of a description.
type document struct {
	path, text string
	root       any
	err        error // counts only if the library asks for the file
}

// read returns the file at path.
func (all documents) read(path string) *document {
	path = filepath.Clean(path)
	if d := all.byPath[path]; d != nil {
		return d
	}
	d := &document{path: path}
	all.byPath[path] = d
	if d.text, d.err = yamldoc.ReadLargeText(path, maxFileBytes); d.err != nil {
		return d
	}
	if json.Unmarshal([]byte(d.text), &d.root) != nil {
		d.err = yaml.Unmarshal([]byte(d.text), &d.root) // which limits the number of aliases
	}
	if d.err != nil {
		d.err = fmt.Errorf("%s: %w", path, d.err)
	} else if keys, ok := all.expand(d, d.root, 0); !ok {
		d.err = all.check(path + ": " + strings.Join(keys[:min(len(keys), 3)], "."))
	}
	return d
}

// readReferenced returns the file that a $ref names.
func (all documents) readReferenced(_ *openapi3.Loader, location *url.URL) ([]byte, error) {
	if location.Host != "" || location.Scheme != "" {
		return nil, fmt.Errorf("a $ref names %s, and raftcheck fetches nothing; save that file beside "+
			"the description, and change the $ref", location.Redacted())
	}
	d := all.read(filepath.FromSlash(location.Path))
	return []byte(d.text), d.err
}

// expand spends the budget on v, a value in d. If that is not enough, it returns the keys that lead
// to the place where the budget ended.
func (all documents) expand(d *document, v any, depth int) (keys []string, ok bool) {
	if depth > maxNesting {
		return nil, all.spend(maxValues + 1)
	}
	if text, isText := v.(string); isText {
		return nil, all.spend(1 + len(text)/valueBytes)
	}
	parts := partsOf(v)
	if _, isList := v.([]any); !isList {
		all.spend(len(parts) * len(parts) / keyPairs)
	}
	if ref, isRef := parts["$ref"].(string); isRef && !all.follow(d, ref) {
		return nil, false
	}
	for _, key := range slices.Sorted(maps.Keys(parts)) {
		all.spend(len(key) / valueBytes)
		if keys, ok := all.expand(d, parts[key], depth+1); !ok {
			return slices.Insert(keys[:min(len(keys), 3)], 0, key), false
		}
	}
	if parts == nil {
		return nil, all.spend(1)
	}
	return nil, all.spend(objectValues)
}

// partsOf returns the values of a map by key, or of a list by index. It returns nil for a scalar.
func partsOf(v any) map[string]any {
	parts := map[string]any{}
	switch v := v.(type) {
	case map[string]any:
		return v
	case map[any]any:
		for key, value := range v {
			parts[fmt.Sprint(key)] = value
		}
	case []any:
		for i, value := range v {
			parts[strconv.Itoa(i)] = value
		}
	default:
		return nil
	}
	return parts
}

// sharedTarget matches the places that OpenAPI defines. The library builds such a target once, and
// any other target anew for each reference.
var sharedTarget = regexp.MustCompile(`^/(paths|components/(schemas|parameters|responses|` +
	`requestBodies|headers|examples|links|callbacks|pathItems))/[^/]+(/(get|put|post|patch|delete|` +
	`requestBody|schema|items|(properties|content|responses|headers|parameters|\w{3}Of)/[^/]+))*$`)

// swaggerPlaces converts a reference within a Swagger file to OpenAPI 3.
var swaggerPlaces = strings.NewReplacer("#/definitions/", "#/components/schemas/",
	"#/parameters/", "#/components/parameters/", "#/responses/", "#/components/responses/")

// follow spends the budget on the target of a $ref in d, and reports whether that was enough. It
// leaves invalid references to the library.
func (all documents) follow(d *document, ref string) bool {
	if strings.HasPrefix(ref, "#") && partsOf(d.root)["swagger"] != nil {
		ref = swaggerPlaces.Replace(ref)
	}
	target, err := url.Parse(ref)
	if err != nil || target.Host != "" || target.Scheme != "" {
		return true
	}
	if path := filepath.FromSlash(target.Path); filepath.IsAbs(path) {
		d = all.read(path)
	} else if path != "" {
		d = all.read(filepath.Join(filepath.Dir(d.path), path))
	}
	name := d.path + "#" + target.Fragment
	if all.open[name] || sharedTarget.MatchString(target.Fragment) {
		return all.spend(1)
	}
	all.open[name] = true
	defer delete(all.open, name)
	v := d.root
	for _, key := range strings.Split(strings.TrimSuffix(target.Fragment, "/"), "/")[1:] {
		v = partsOf(v)[strings.ReplaceAll(strings.ReplaceAll(key, "~1", "/"), "~0", "~")]
	}
	_, ok := all.expand(d, v, 0)
	return ok
}
