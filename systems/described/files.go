package described

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/internal/files/textfile"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// maxFileBytes limits the size of a .proto file or certificate that a system file refers to.
const maxFileBytes = 4 << 20

// Files returns the .proto files and certificates that the system has read, for [sut.Ref.Files].
func (s *System) Files() map[string]string { return s.requests.files }

// loadFiles loads the certificates and .proto files. saved holds the copies that were stored with a
// run, by name; if it is empty, the files are read from disk.
func (b *requestBackend) loadFiles(saved map[string]string) error {
	var mu sync.Mutex // guards b.files, since .proto files are read concurrently
	read := func(name string) (text string, err error) {
		text, found := saved[name]
		if len(saved) == 0 {
			text, err = yamldoc.ReadLargeText(b.layout.resolvePath(name), maxFileBytes)
		} else if !found {
			err = fmt.Errorf("%s was not saved with the run: %w", name, fs.ErrNotExist)
		}
		if err != nil {
			return "", err
		}
		mu.Lock()
		defer mu.Unlock()
		if b.files == nil {
			b.files = map[string]string{}
		}
		b.files[name] = text
		return text, nil
	}
	return errors.Join(b.loadCA(read), b.loadSchema(read))
}

func (b *requestBackend) loadCA(read func(name string) (string, error)) error {
	t := b.spec.TLS
	if t == nil || t.CA == "" {
		return nil
	}
	at := t.From.At("ca")
	certificates, err := read(t.CA)
	b.ca = x509.NewCertPool()
	_, isBinary := errors.AsType[*textfile.Error](err) // as DER is
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return at.Errorf("%w; %s", err, transport.CAHint)
	case err != nil && !isBinary:
		return at.Wrong(err)
	case strings.Contains(certificates, "PRIVATE KEY"):
		return at.Errorf("%s contains a private key, which would be saved with each run; "+
			"name a file that has only certificates", t.CA)
	case !b.ca.AppendCertsFromPEM([]byte(certificates)):
		return at.Errorf("%s: want certificates in PEM format", t.CA)
	}
	return nil
}

// loadSchema compiles the .proto files, if there are any, and checks the names of gRPC methods.
func (b *requestBackend) loadSchema(read func(name string) (string, error)) (err error) {
	b.schema = new(transport.Schema)
	dirs := b.spec.ProtoPaths
	if len(dirs) == 0 {
		dirs = []string{"."}
	}
	find := func(name string) (string, error) {
		if filepath.IsAbs(name) {
			return read(name)
		}
		for _, dir := range dirs {
			if text, err := read(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
				return text, err
			}
		}
		return "", fmt.Errorf("there is no file %s in %s; add its directory to proto_paths", name,
			strings.Join(dirs, ", "))
	}
	if len(b.spec.Protos) > 0 {
		if b.schema, err = transport.Compile(b.spec.Protos, find); err != nil {
			return b.spec.From.At("protos").Wrong(err)
		}
	}
	for _, r := range b.spec.AllRequests() {
		if r.GRPC == "" {
			continue
		}
		if methodErr := b.schema.Check(r.GRPC, b.spec.ReadsLog(r)); methodErr != nil {
			err = errors.Join(err, r.From.At("grpc").Wrong(methodErr))
		}
	}
	return err
}
