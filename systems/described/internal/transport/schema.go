package transport

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Schema describes gRPC methods. The zero Schema fetches the descriptions from the nodes by server
// reflection, and caches them. Clients may share a Schema.
type Schema struct {
	compiled  *descriptors // nil for reflection
	reflected sync.Map     // the *descriptors of each service, by its name
}

// descriptors are the declarations of some .proto files and of their imports.
type descriptors struct {
	files *protoregistry.Files
	types *dynamicpb.Types
}

// method is a method that takes one message, with the types that its messages may contain.
type method struct {
	protoreflect.MethodDescriptor
	types *dynamicpb.Types
}

// Compile returns the schema of .proto files. It gets these files and their imports from read,
// which it may call concurrently; the files in google/protobuf are built in.
func Compile(names []string, read func(name string) (string, error)) (*Schema, error) {
	compiler := protocompile.Compiler{
		Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
			Accessor: func(name string) (io.ReadCloser, error) {
				text, err := read(name)
				return io.NopCloser(strings.NewReader(text)), err
			},
		}),
	}
	compiled, err := compiler.Compile(context.Background(), names...)
	if err != nil {
		return nil, err
	}
	files := map[string]*descriptorpb.FileDescriptorProto{}
	var add func(protoreflect.FileDescriptor)
	add = func(f protoreflect.FileDescriptor) {
		if files[f.Path()] == nil {
			files[f.Path()] = protodesc.ToFileDescriptorProto(f)
			for i := range f.Imports().Len() {
				add(f.Imports().Get(i))
			}
		}
	}
	for _, f := range compiled {
		add(f)
	}
	d, err := link(files)
	return &Schema{compiled: d}, err
}

// link resolves the names in files. Imports may be missing: servers often cannot provide files that
// only declare options.
func link(files map[string]*descriptorpb.FileDescriptorProto) (*descriptors, error) {
	var set descriptorpb.FileDescriptorSet
	for _, f := range files {
		set.File = append(set.File, f)
	}
	linked, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(&set)
	if err != nil {
		return nil, err
	}
	return &descriptors{linked, dynamicpb.NewTypes(linked)}, nil
}

// Check returns an error if name cannot be the name of a method of the schema. mayStream says
// whether the method may respond with a stream.
func (s *Schema) Check(name string, mayStream bool) error {
	service, short, _ := strings.Cut(name, "/")
	if !protoreflect.FullName(service).IsValid() || !protoreflect.Name(short).IsValid() {
		return fmt.Errorf("%q: want a name like package.Service/Method", name)
	}
	if s.compiled == nil {
		return nil
	}
	_, err := s.compiled.method(name, mayStream)
	return err
}

// find returns a method. It calls reflect if the service is not known yet.
func (s *Schema) find(
	name string, mayStream bool, reflect func(service string) (*descriptors, error),
) (m method, err error) {
	service, _, _ := strings.Cut(name, "/")
	d := s.compiled
	if known, ok := s.reflected.Load(service); ok {
		d = known.(*descriptors)
	} else if d == nil {
		if d, err = reflect(service); err != nil {
			return method{}, fmt.Errorf("ask for the service %s by reflection: %w", service, err)
		}
		s.reflected.Store(service, d)
	}
	m, err = d.method(name, mayStream)
	return m, sut.Hopeless(err)
}

func (d *descriptors) method(name string, mayStream bool) (method, error) {
	found, _ := d.files.FindDescriptorByName(protoreflect.FullName(strings.Replace(name, "/", ".", 1)))
	m, ok := found.(protoreflect.MethodDescriptor)
	switch {
	case !ok:
		return method{}, fmt.Errorf("there is no method %q%s", name,
			phrase.Suggest(name, d.methodNames()))
	case m.IsStreamingClient() || m.IsStreamingServer() && !mayStream:
		return method{}, fmt.Errorf("the method %s uses a stream, which needs a client program", name)
	}
	return method{m, d.types}, nil
}

func (d *descriptors) methodNames() (names []string) {
	for f := range d.files.RangeFiles {
		for i := range f.Services().Len() {
			service := f.Services().Get(i)
			for j := range service.Methods().Len() {
				names = append(names, fmt.Sprintf("%s/%s", service.FullName(), service.Methods().Get(j).Name()))
			}
		}
	}
	slices.Sort(names)
	return names
}
