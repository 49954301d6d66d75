package crashphase

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
)

// save writes the output of a failed start, the current state and the baseline beside the logs, and
// sets their names in f.
func (c *nodeCheck) save(ctx context.Context, f *crashstate.Failure, output []byte) error {
	write := func(name string, data []byte) error {
		return os.WriteFile(filepath.Join(c.phase.Spec.LogDir, name), data, 0o644)
	}
	name := fmt.Sprintf("%s.crash-%d", c.id, len(c.failures)+1)
	if err := write(name+".txt", output); err != nil {
		return err
	}
	f.Output = name + ".txt"
	var files, baseline []byte
	err := errors.Join(c.host.CallAgent(ctx, crashstate.OpExport, crashstate.Current, &files),
		c.host.CallAgent(ctx, crashstate.OpExport, crashstate.Baseline, &baseline))
	switch _, isUnable := errors.AsType[cluster.Unable](err); {
	case isUnable:
		f.Unsaved = "its files are too large"
	case err != nil:
		return err
	case hasSecret(files, c.phase.Spec.Hide) || hasSecret(baseline, c.phase.Spec.Hide):
		f.Unsaved = "its files contain a secret"
	default:
		f.Files, f.Baseline = name+".tar.gz", string(c.id)+".baseline.tar.gz"
		return errors.Join(write(f.Files, files), write(f.Baseline, baseline))
	}
	return nil
}

// privateKeyMark ends the first and the last line of every kind of private key in PEM format.
const privateKeyMark = "PRIVATE KEY-----"

// hasSecret reports whether a gzip archive contains a secret: a private key, such as a TLS key that
// the user has mounted, or text that hide would mask. hide may be nil. An unreadable archive is
// assumed to contain a secret.
func hasSecret(archive []byte, hide func([]byte) []byte) bool {
	in, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return true
	}
	// The windows overlap, so that a secret on a boundary is found.
	const window, overlap = 1 << 20, 64 << 10
	for buf := make([]byte, window); ; copy(buf, buf[window-overlap:]) {
		n, err := io.ReadFull(in, buf[overlap:])
		text := bytes.Trim(buf[:overlap+n], "\x00")
		if bytes.Contains(text, []byte(privateKeyMark)) || hide != nil && !bytes.Equal(hide(text), text) {
			return true
		}
		if err != nil {
			return !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)
		}
	}
}
