// Package apidraft drafts the section "api" of a system file from the description of a store's API:
// OpenAPI 3, Swagger 2, or .proto files. It reads only local files.
package apidraft

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// maxFileBytes bounds a description.
const maxFileBytes = 32 << 20

// Draft is a part of a system file.
type Draft struct {
	// Section has the key "api", and the keys that it needs. Status has a guess of the key "status".
	Section, Status string
	// Summary says how many requests were drafted, and what was missing.
	Summary string
}

// versionKey matches the key with which an OpenAPI or Swagger file gives its version.
var versionKey = regexp.MustCompile(
	`(?m)^["']?(openapi|swagger)["']?\s*:|"(openapi|swagger)"\s*:\s*"\d`)

// IsDescription reports whether the file at path describes an API.
func IsDescription(path string) bool {
	text, _ := yamldoc.ReadLargeText(path, maxFileBytes) // an unreadable file describes nothing
	return isProto(path) || versionKey.MatchString(text)
}

func isProto(path string) bool { return strings.EqualFold(filepath.Ext(path), ".proto") }

// From returns the draft for some descriptions, for a system file in the directory dir.
func From(paths []string, dir string) (Draft, error) { return from(paths, dir, &budget{}) }

func from(paths []string, dir string, b *budget) (Draft, error) {
	var operations []*operation
	protos := protoReader{}
	for _, path := range paths {
		read := func(path string) ([]*operation, error) { return readOpenAPI(path, b) }
		if isProto(path) {
			read = protos.read
		}
		found, err := read(path)
		if err != nil {
			return Draft{}, err
		}
		operations = append(operations, found...)
	}
	d, err := draft(operations, b)
	if err != nil {
		return d, fmt.Errorf("%s: %w", strings.Join(paths, ", "), err)
	}
	d.Section = protos.keys(dir) + d.Section
	if len(protos.missing) > 0 {
		d.Summary += "; the draft lacks any fields from the imports that were not found: " +
			flow(protos.missing)
	}
	return d, nil
}

// operation is a request of an API, whatever its description was.
type operation struct {
	name string
	// An HTTP operation has method and path, with parameters in braces. A gRPC operation has grpc.
	method, path, grpc string
	pathParams, query  []field
	body, response     *shape // may be nil
	hasRawBody         bool   // the body is plain text or bytes
	// whyNot is the reason why the operation is drafted as a comment, or "".
	whyNot string
	// createdPool is the pool for the ID that the operation creates, or "". idPath is where the
	// response has that ID.
	createdPool, idPath string
}

// place returns how the description names the operation.
func (op *operation) place() string { return cmp.Or(op.grpc, op.method+" "+op.path) }

// shape is the type of a value. Shapes may refer to each other in cycles.
type shape struct {
	kind kind
	// format is as in OpenAPI, such as "uuid".
	format string
	// enum lists the valid values, and examples some of them; see [shape.admit].
	enum, examples []any
	minimum        *float64
	hasPattern     bool
	takesHost      bool    // its format or its values show that it is a URL or a host
	fields         []field // of an object
	element        *shape  // of a list or a map
}

type kind int

const (
	text kind = iota
	number
	quotedNumber // a number in a string, as protobuf writes 64 bits
	boolean
	object
	list
	dictionary
)

func (k kind) isScalar() bool { return k == boolean || k.mayBeID() }

// mayBeID reports whether a value of this kind can identify an object.
func (k kind) mayBeID() bool { return k == text || k == number || k == quotedNumber }

// field is a field of an object, or a parameter.
type field struct {
	name string
	*shape
	required bool
	readOnly bool // only responses have it
}
