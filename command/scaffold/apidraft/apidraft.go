// Package apidraft drafts the section "api" of a system file from the description of a store's API:
// OpenAPI 3, Swagger 2, or .proto files. It reads only local files.
//
// A request is a tree of parts, and a [Filling] gives some of them values. A line of the section
// sums up the fillings that a store accepts. [From] guesses those; doctor finds them out by trying,
// and has the lines written again through [Open].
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
	// login is the header with which clients log in, as an entry of a YAML map, or "".
	login string
	// Summary says how many requests were drafted, and what was missing.
	Summary string
}

// LoginKeys returns the keys for the login that the description asks for, or "". They send no
// header until the user gives a token. asComment is for a file that may have such keys already.
func (d Draft) LoginKeys(asComment bool) string {
	if d.login == "" {
		return ""
	}
	prefix := map[bool]string{true: "# "}[asComment]
	return "# TODO: if the nodes need a login, set this option, or write env:NAME or file:PATH\n" +
		prefix + "options: {token: \"\"}\n" + prefix + "secret: [token]\n" +
		prefix + "headers: {" + d.login + "}\n\n"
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
	var protos protoReader
	s, err := read(paths, &protos, b)
	if err != nil {
		return Draft{}, err
	}
	d, err := s.draft(relativeTo(dir, paths))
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

// read returns the requests of some descriptions, with the lines that init drafts for them.
func read(paths []string, protos *protoReader, b *budget) (*Section, error) {
	var operations []*operation
	for _, path := range paths {
		read := func(path string) ([]*operation, error) { return readOpenAPI(path, b) }
		if isProto(path) {
			read = protos.read
		}
		found, err := read(path)
		if err != nil {
			return nil, err
		}
		operations = append(operations, found...)
	}
	s, err := newSection(operations, b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", strings.Join(paths, ", "), err)
	}
	return s, nil
}

// relativeTo returns paths as a file in the directory dir names them.
func relativeTo(dir string, paths []string) (all []string) {
	dir, _ = filepath.Abs(dir) // without a working directory, Rel fails too
	for _, path := range paths {
		abs, _ := filepath.Abs(path)
		relative, _ := filepath.Rel(dir, abs)
		all = append(all, filepath.ToSlash(cmp.Or(relative, path)))
	}
	return all
}

// operation is a request of an API, whatever its description was.
type operation struct {
	name string
	// An HTTP operation has method and path, with parameters in braces. A gRPC operation has grpc.
	method, path, grpc string
	// inputs has the parameters and the body. mediaType is that of the body.
	inputs    []field
	mediaType string
	response  *shape // may be nil
	// headers has the names of the headers of a successful response.
	headers []string
	// hasLocation says that a successful response has that header, and polls that it has status 202.
	hasLocation, polls bool
	login              string // see [Draft.login]
	// whyNot is the reason why the operation is drafted as a comment, or "".
	whyNot string
}

// place returns how the description names the operation.
func (op *operation) place() string { return cmp.Or(op.grpc, op.method+" "+op.path) }
