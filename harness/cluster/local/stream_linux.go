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

// streams holds our ends of the three standard streams of a process.
type streams struct {
	in, out *os.File
	errs    tail.Buffer

	once  sync.Once
	ended chan struct{} // closed when the process has closed its standard error
}

// newStreams returns new streams and their other ends: input, output, errors. The caller must close
// the other ends.
func newStreams() (s *streams, theirs []*os.File, err error) {
	s = &streams{ended: make(chan struct{})}
	var all []*os.File
	for range 3 {
		r, w, err := os.Pipe()
		if err != nil {
			closeAll(all)
			return nil, nil, err
		}
		all = append(all, r, w)
	}
	s.in, s.out = all[1], all[2]
	errs := all[4]
	go func() {
		defer close(s.ended)
		_, _ = io.Copy(&s.errs, errs) // an error means that the stream has ended
		errs.Close()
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
	n, err := s.out.Read(p)
	if errors.Is(err, io.EOF) {
		<-s.ended
		if words := s.errs.String(); words != "" {
			err = fmt.Errorf("%w; its last output:\n  %s", io.ErrUnexpectedEOF,
				strings.ReplaceAll(words, "\n", "\n  "))
		}
	}
	return n, err
}

// Write writes to the process's input.
func (s *streams) Write(p []byte) (int, error) { return s.in.Write(p) }

// Close closes input and output. It is idempotent.
func (s *streams) Close() error {
	s.once.Do(func() {
		s.in.Close()
		s.out.Close()
	})
	return nil
}
