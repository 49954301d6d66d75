package apidraft

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// protoReader reads .proto files. Their imports may be missing, since many only declare options.
// The zero value is ready for use.
type protoReader struct {
	// names are the files that were read, dirs the directories in which they and their imports were
	// found, and missing the imports that were not found.
	names, dirs, missing []string
}

// read returns the methods of the services in a file.
func (r *protoReader) read(path string) (all []*operation, err error) {
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	name := filepath.Base(path)
	files := map[string]*descriptorpb.FileDescriptorProto{}
	if err := r.parse(name, filepath.Dir(path), files); err != nil {
		return nil, err
	}
	r.names = append(r.names, name)
	qualifyTypes(files)
	linked, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(
		&descriptorpb.FileDescriptorSet{File: slices.Collect(maps.Values(files))})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	file, _ := linked.FindFileByPath(name) // it is among files
	shapes := messageShapes{}
	for i := range file.Services().Len() {
		service := file.Services().Get(i)
		for k := range service.Methods().Len() {
			m := service.Methods().Get(k)
			op := &operation{name: string(m.Name()), response: shapes.of(m.Output()),
				inputs: []field{{name: "body", shape: shapes.of(m.Input()), required: true, in: inJSON}},
				grpc:   fmt.Sprintf("%s/%s", service.FullName(), m.Name())}
			if m.IsStreamingClient() || m.IsStreamingServer() {
				op.whyNot = reasonStream
			}
			all = append(all, op)
		}
	}
	return all, nil
}

// parse adds the file with a name in dir to files, and the files that it imports. It looks for
// those in dir and in the directories above it.
func (r *protoReader) parse(
	name, dir string, files map[string]*descriptorpb.FileDescriptorProto,
) error {
	path := filepath.Join(dir, name)
	content, err := yamldoc.ReadLargeText(path, maxFileBytes)
	if err != nil {
		return err
	}
	handler := reporter.NewHandler(nil)
	syntax, err := parser.Parse(path, strings.NewReader(content), handler)
	if err != nil {
		return err
	}
	parsed, err := parser.ResultFromAST(syntax, true, handler)
	if err != nil {
		return err
	}
	file := parsed.FileDescriptorProto()
	file.Name = &name
	file.Extension = nil // extensions declare only options
	files[name] = file
	r.dirs = collect.AppendUnique(r.dirs, dir)
	for _, imported := range file.GetDependency() {
		if files[imported] != nil || strings.HasPrefix(imported, "google/protobuf/") {
			continue
		}
		err := r.parse(imported, dir, files)
		for above := dir; errors.Is(err, fs.ErrNotExist) && above != filepath.Dir(above); {
			above = filepath.Dir(above)
			err = r.parse(imported, above, files)
		}
		if errors.Is(err, fs.ErrNotExist) {
			r.missing = collect.AppendUnique(r.missing, imported)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// qualifyTypes gives the types of all fields their full names. The linker would stop its search for
// a type at a field with the same name.
func qualifyTypes(files map[string]*descriptorpb.FileDescriptorProto) {
	isType := map[protoreflect.FullName]bool{}
	scopes := map[*descriptorpb.FieldDescriptorProto]protoreflect.FullName{}
	for _, file := range files {
		_ = walk.DescriptorProtos(file, func(name protoreflect.FullName, d proto.Message) error {
			switch d := d.(type) {
			case *descriptorpb.DescriptorProto, *descriptorpb.EnumDescriptorProto:
				isType[name] = true
			case *descriptorpb.FieldDescriptorProto:
				scopes[d] = name
			}
			return nil
		})
	}
	for f, scope := range scopes {
		for f.TypeName != nil && scope != "" {
			scope = scope.Parent()
			if name := scope.Append(protoreflect.Name(f.GetTypeName())); isType[name] {
				f.TypeName, scope = new("."+string(name)), ""
			}
		}
	}
}

// keys returns the YAML keys "protos" and "proto_paths" for a system file in the directory from.
func (r *protoReader) keys(from string) string {
	if len(r.names) == 0 {
		return ""
	}
	keys := fmt.Sprintf("protos: %s\nproto_paths: %s\n", flow(r.names), flow(relativeTo(from, r.dirs)))
	if len(r.missing) == 0 {
		return keys
	}
	return "# TODO: unless the nodes offer reflection, use these keys, with the directories of\n" +
		"# " + flow(r.missing) + "\n# " + strings.Replace(keys, "\n", "\n# ", 1)
}

// flow returns a value as YAML on one line.
func flow(v any) string {
	raw, _ := json.Marshal(v) // a value that JSON cannot express becomes null
	return yamldoc.FromJSON(raw)
}

// messageShapes caches each message's shape, so that converting a recursive message terminates.
type messageShapes map[protoreflect.FullName]*shape

// of returns the shape of a message in protobuf's JSON form.
func (shapes messageShapes) of(m protoreflect.MessageDescriptor) *shape {
	if s, ok := shapes[m.FullName()]; ok {
		return s
	}
	if _, name, ok := strings.Cut(string(m.FullName()), "google.protobuf."); ok {
		return wellKnownShape(name)
	}
	s := &shape{kind: object}
	shapes[m.FullName()] = s
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		converted := field{name: string(f.Name()), shape: shapes.ofValue(f)}
		if f.IsMap() {
			key := map[kind]string{text: names[0], boolean: "true"}[shapes.ofValue(f.MapKey()).kind]
			converted.shape = &shape{kind: dictionary,
				fields: []field{{name: cmp.Or(key, "1"), shape: shapes.ofValue(f.MapValue())}}}
		} else if f.IsList() {
			converted.shape = &shape{kind: list, element: converted.shape}
		}
		if oneof := f.ContainingOneof(); oneof != nil {
			converted.group = string(oneof.Name())
		}
		if f.Cardinality() == protoreflect.Required {
			s.required = append(s.required, converted.name)
		}
		s.fields = append(s.fields, converted)
	}
	return s
}

// ofValue returns the shape of one value of a field.
func (shapes messageShapes) ofValue(f protoreflect.FieldDescriptor) *shape {
	switch {
	case f.Message() != nil:
		return shapes.of(f.Message())
	case f.Enum() != nil:
		s := &shape{}
		for i := range f.Enum().Values().Len() {
			s.enum = append(s.enum, string(f.Enum().Values().Get(i).Name()))
		}
		return s
	default:
		return scalarShape(f.Kind().String())
	}
}

// scalarShape returns the shape of a type such as "uint64".
func scalarShape(name string) *shape {
	s := &shape{kind: number}
	switch {
	case name == "string":
		s.kind = text
	case name == "bytes":
		s.kind, s.format = text, "byte"
	case name == "bool":
		s.kind = boolean
	case strings.HasSuffix(name, "64"):
		s.kind = quotedNumber
	}
	if strings.HasPrefix(name, "u") || strings.HasPrefix(name, "fixed") {
		s.minimum = new(0.0)
	}
	return s
}

// wellKnownShape returns the shape of a message of the package google.protobuf.
func wellKnownShape(name string) *shape {
	switch wrapped, isWrapper := strings.CutSuffix(name, "Value"); {
	case name == "Timestamp":
		return &shape{format: "date-time"}
	case name == "Duration":
		return &shape{enum: []any{"3600s"}}
	case name == "FieldMask":
		return &shape{enum: []any{""}}
	case name == "Value":
		return &shape{}
	case name == "ListValue":
		return &shape{kind: list, element: &shape{}}
	case name == "Struct":
		return anyObject()
	case isWrapper:
		return scalarShape(strings.ToLower(wrapped))
	}
	return &shape{kind: object}
}
