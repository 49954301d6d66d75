package local

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// streams holds the harness's ends of the pipes to a child process's standard streams.
type streams struct {
	stdin, stdout *os.File
	stderr        tail.Buffer

	once  sync.Once
	ended chan struct{} // closed when the process has closed its standard error
}

// newStreams creates the pipes. childEnds holds the child's stdin, stdout and stderr, which the
// caller must close after passing them on.
func newStreams() (s *streams, childEnds []*os.File, err error) {
	s = &streams{ended: make(chan struct{})}
	var all []*os.File // the read end and the write end of stdin, of stdout and of stderr
	for range 3 {
		r, w, err := os.Pipe()
		if err != nil {
			closeAll(all)
			return nil, nil, err
		}
		all = append(all, r, w)
	}
	s.stdin, s.stdout = all[1], all[2]
	stderr := all[4]
	go func() {
		defer close(s.ended)
		_, _ = io.Copy(&s.stderr, stderr) // an error means that the stream has ended
		stderr.Close()
	}()
	return s, []*os.File{all[0], all[3], all[5]}, nil
}

func closeAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}

// Read reads the process's output. At its end it returns io.EOF, or io.ErrUnexpectedEOF with the
// last lines of standard error if there are any.
func (s *streams) Read(p []byte) (int, error) {
	n, err := s.stdout.Read(p)
	if errors.Is(err, io.EOF) {
		<-s.ended
		if output := s.stderr.String(); output != "" {
			err = fmt.Errorf("%w; its last output:\n  %s", io.ErrUnexpectedEOF,
				strings.ReplaceAll(output, "\n", "\n  "))
		}
	}
	return n, err
}

// Write writes to the process's input.
func (s *streams) Write(p []byte) (int, error) { return s.stdin.Write(p) }

// Close closes input and output. It is idempotent.
func (s *streams) Close() error {
	s.once.Do(func() {
		s.stdin.Close()
		s.stdout.Close()
	})
	return nil
}
