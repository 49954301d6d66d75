package apidraft

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// node is a value in an OpenAPI file. Its methods accept nil, and values of another type than the
// standard says, so that a mistake spoils only the operation that it is in.
type node struct {
	file   string
	scalar any      // a string, a bool, a json.Number or nil
	keys   []string // of a map in the order of the file, or the indexes of a list
	byKey  map[string]*node
	isList bool
}

func (n *node) add(key string, value *node) {
	if n.byKey[key] == nil {
		n.keys = append(n.keys, key)
	}
	n.byKey[key] = value
}

// at returns the value at the end of some keys, or nil.
func (n *node) at(keys ...string) *node {
	for _, key := range keys {
		if n != nil {
			n = n.byKey[key]
		}
	}
	return n
}

// all yields the entries of a map or a list.
func (n *node) all(yield func(string, *node) bool) {
	for i := 0; n != nil && i < len(n.keys) && yield(n.keys[i], n.byKey[n.keys[i]]); {
		i++
	}
}

// text returns a scalar as it is written, or "".
func (n *node) text() string {
	if n == nil || n.scalar == nil {
		return ""
	}
	return fmt.Sprint(n.scalar)
}

// value returns n as JSON's types, cut off below depth levels.
func (n *node) value(b *budget, depth int) any {
	if n == nil || depth == 0 || !b.spend(1+len(n.text())/valueBytes) {
		return nil
	}
	elements, members := []any{}, map[string]any{}
	for key, child := range n.all {
		b.spend(len(key) / valueBytes)
		members[key] = child.value(b, depth-1)
		elements = append(elements, members[key])
	}
	switch {
	case n.isList:
		return elements
	case n.byKey != nil:
		return members
	}
	return n.scalar
}

// documents reads the files of an OpenAPI description.
type documents struct {
	*budget
	byPath map[string]*node
}

// read returns the content of a file.
func (all documents) read(path string) (*node, error) {
	if root := all.byPath[path]; root != nil {
		return root, nil
	}
	text, err := yamldoc.ReadLargeText(path, maxFileBytes)
	if err != nil {
		return nil, err
	}
	if data := []byte(text); json.Valid(data) { // not all JSON is YAML
		dec := json.NewDecoder(bytes.NewReader(data))
		dec.UseNumber()
		all.byPath[path] = fromJSON(path, dec)
		return all.byPath[path], nil
	}
	var doc yaml.Node
	all.byPath[path] = &node{}
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	all.byPath[path] = all.fromYAML(path, &doc, map[*yaml.Node]*node{})
	return all.byPath[path], all.check(path)
}

// fromJSON returns the next value of a decoder, whose input is valid.
func fromJSON(file string, dec *json.Decoder) *node {
	token, _ := dec.Token()
	if _, opens := token.(json.Delim); !opens {
		return &node{scalar: token}
	}
	n := &node{file: file, byKey: map[string]*node{}, isList: token == json.Delim('[')}
	for dec.More() {
		var key any = len(n.keys)
		if !n.isList {
			key, _ = dec.Token()
		}
		n.add(fmt.Sprint(key), fromJSON(file, dec))
	}
	_, _ = dec.Token()
	return n
}

// fromYAML converts a value. An alias shares the node of its anchor.
func (all documents) fromYAML(file string, y *yaml.Node, anchors map[*yaml.Node]*node) *node {
	n := &node{file: file, isList: y.Kind == yaml.SequenceNode}
	if y.Anchor != "" {
		anchors[y] = n
	}
	switch tag := y.ShortTag(); {
	case y.Kind == yaml.AliasNode:
		return anchors[y.Alias]
	case y.Kind == yaml.DocumentNode:
		return all.fromYAML(file, y.Content[0], anchors)
	case y.Kind != yaml.ScalarNode:
		n.byKey = map[string]*node{}
	case tag == "!!bool":
		n.scalar = strings.EqualFold(y.Value, "true")
	case tag != "!!str" && tag != "!!null" && json.Valid([]byte(y.Value)):
		n.scalar = json.Number(y.Value)
	case tag != "!!null":
		n.scalar = y.Value
	}
	for i, child := range y.Content {
		switch value := all.fromYAML(file, child, anchors); {
		case n.isList:
			n.add(strconv.Itoa(i), value)
		case i%2 == 1 && y.Content[i-1].Value == "<<":
			all.merge(n, value)
		case i%2 == 1:
			n.add(y.Content[i-1].Value, value)
		}
	}
	return n
}

// merge adds the entries that n lacks from a map, or from a list of maps.
func (all documents) merge(n, from *node) {
	for key, value := range from.all {
		switch {
		case !all.spend(partValues):
			return
		case from.isList && value != nil && !value.isList:
			all.merge(n, value)
		case n.byKey[key] == nil:
			n.add(key, value)
		}
	}
}

// pointerEscapes decodes a key of a JSON pointer.
var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

// target returns what the $ref of n refers to.
func (all documents) target(n *node) (*node, error) {
	ref := n.at("$ref").text()
	location, pointer, _ := strings.Cut(ref, "#")
	to, err := url.Parse(location)
	if err != nil || to.Host != "" || to.Scheme != "" {
		return nil, errors.New("a $ref names a URL, and raftcheck fetches nothing; save that file " +
			"beside the description, and change the $ref")
	}
	path := filepath.FromSlash(to.Path)
	if path == "" {
		path = n.file
	} else if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(n.file), path)
	}
	found, err := all.read(path)
	if unescaped, err := url.PathUnescape(pointer); err == nil {
		pointer = unescaped
	}
	for _, key := range strings.Split(strings.TrimSuffix(pointer, "/"), "/")[1:] {
		found = found.at(pointerEscapes.Replace(key))
	}
	if err == nil && found == nil {
		err = fmt.Errorf("the $ref %.100q leads nowhere", ref)
	}
	return found, err
}
