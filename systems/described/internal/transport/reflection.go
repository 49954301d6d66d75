package transport

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// The numbers of fields in grpc/reflection/v1/reflection.proto.
const (
	fileByFilename         = 3 // of ServerReflectionRequest
	fileContainingSymbol   = 4 // of ServerReflectionRequest
	fileDescriptorResponse = 4 // of ServerReflectionResponse
	fileDescriptorProto    = 1 // of FileDescriptorResponse
)

// maxReflectedFiles limits the imports that a server can make the client ask for.
const maxReflectedFiles = 1000

// fetchDescriptors asks the server for the file that declares a service, and for the imports of
// that file.
func (c *GRPC) fetchDescriptors(
	ctx context.Context, service string, metadata map[string]string,
) (*descriptors, error) {
	pending, err := c.reflectFiles(ctx, fileContainingSymbol, service, metadata)
	if err != nil {
		return nil, err
	}
	if len(pending) == 0 {
		return nil, sut.Hopeless(errors.New("the node does not know it; check the name, or set protos"))
	}
	files, asked := map[string]*descriptorpb.FileDescriptorProto{}, map[string]bool{}
	for len(pending) > 0 {
		var imports []string
		for _, f := range pending {
			if files[f.GetName()] == nil {
				files[f.GetName()] = f
				imports = append(imports, f.GetDependency()...)
			}
		}
		pending = nil
		for _, name := range imports {
			if files[name] != nil || asked[name] {
				continue
			}
			asked[name] = true
			if len(asked) > maxReflectedFiles {
				return nil, sut.Hopeless(fmt.Errorf("it has over %d imports; set protos", maxReflectedFiles))
			}
			more, err := c.reflectFiles(ctx, fileByFilename, name, metadata)
			if err != nil {
				return nil, err
			}
			pending = append(pending, more...)
		}
	}
	d, err := link(files)
	if err != nil {
		return nil, sut.Hopeless(fmt.Errorf("%w; set protos", err))
	}
	return d, nil
}

// reflectFiles sends one request of the reflection protocol, on a stream of its own. It returns no
// files if the server does not know the name.
func (c *GRPC) reflectFiles(
	ctx context.Context, field protowire.Number, name string, metadata map[string]string,
) (files []*descriptorpb.FileDescriptorProto, err error) {
	request := protowire.AppendString(protowire.AppendTag(nil, field, protowire.BytesType), name)
	var resp Response
	var messages [][]byte
	for _, version := range []string{"v1", "v1alpha"} {
		name := "grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo"
		if resp, messages, err = c.call(ctx, name, metadata, request, false); err != nil {
			return nil, err
		}
		if resp.Status != codeUnimplemented {
			break
		}
	}
	switch {
	case resp.Status == codeUnimplemented:
		return nil, sut.Hopeless(errors.New(
			"the node does not offer reflection; list its .proto files under protos"))
	case resp.Error:
		return nil, fmt.Errorf("status %d: %.200q", resp.Status, resp.Body)
	}
	for _, response := range fieldValues(messages[0], fileDescriptorResponse) {
		for _, raw := range fieldValues(response, fileDescriptorProto) {
			f := new(descriptorpb.FileDescriptorProto)
			if err := proto.Unmarshal(raw, f); err != nil {
				return nil, sut.Hopeless(fmt.Errorf("%w; set protos", err))
			}
			files = append(files, f)
		}
	}
	return files, nil
}

// fieldValues returns the values of a length-delimited field, up to the first malformed field.
func fieldValues(message []byte, field protowire.Number) (values [][]byte) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			break
		}
		if number == field && kind == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tagSize:])
			values = append(values, value)
		}
		message = message[size:]
	}
	return values
}
