package simulation

import (
	"archive/zip"
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// message is a part of what [Host] sends: some output of the first process, or else the end.
type message struct {
	Output []byte
	End    *end
}

type end struct {
	Result Result
	Err    string
	// Files is a zip archive of [Main.Dir].
	Files []byte
}

// RunOn is [Run] in a process that calls [Host], and which may see other files than the caller. The
// first process gets an empty directory, whose files are copied to [Main.Dir] at the end.
func RunOn(
	host io.ReadWriter, cfg Config, stdout io.Writer, interrupt <-chan syscall.Signal,
) (Result, error) {
	done := make(chan struct{})
	defer close(done)
	go sendInput(host, cfg, interrupt, done)
	for messages := gob.NewDecoder(host); ; {
		var m message
		if err := messages.Decode(&m); err != nil {
			return Result{}, fmt.Errorf("the connection to the tracer has ended: %w", err)
		}
		if m.End != nil {
			return m.End.Result, m.End.unpack(cfg.Main.Dir)
		}
		if _, err := stdout.Write(m.Output); err != nil {
			return Result{}, err
		}
	}
}

// unpack writes the files to dir, and returns the error of the simulation.
func (e *end) unpack(dir string) error {
	files, err := zip.NewReader(bytes.NewReader(e.Files), int64(len(e.Files)))
	if err == nil {
		err = os.CopyFS(dir, files)
	}
	if e.Err != "" {
		err = errors.Join(errors.New(e.Err), err)
	}
	return err
}

// Host carries out one simulation for [RunOn], with a directory below tempDir. argv is as for
// [Run]. Host returns when its input ends; the process must then exit, which ends the simulation.
func Host(argv []string, tempDir string, in io.Reader, out io.Writer) error {
	interrupt, gone := make(chan syscall.Signal, 1), make(chan struct{})
	cfg, err := readInput(in, func(s syscall.Signal) { interrupt <- s }, func() { close(gone) })
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err == nil {
		cfg.Main.Dir, err = os.MkdirTemp(tempDir, "run")
	}
	if err != nil {
		return err
	}
	sent := make(chan error, 1)
	go func() {
		messages := gob.NewEncoder(out)
		res, runErr := Run(argv, cfg, outputWriter{messages}, interrupt)
		var files bytes.Buffer
		archive, e := zip.NewWriter(&files), end{Result: res}
		if err := errors.Join(runErr, archive.AddFS(os.DirFS(cfg.Main.Dir)), archive.Close(),
			os.RemoveAll(cfg.Main.Dir)); err != nil {
			e.Err = err.Error()
		}
		e.Files = files.Bytes()
		sent <- messages.Encode(message{End: &e})
	}()
	select {
	case err := <-sent:
		return err
	case <-gone:
		return nil
	}
}

// outputWriter sends each write as a message.
type outputWriter struct{ messages *gob.Encoder }

func (w outputWriter) Write(p []byte) (int, error) {
	return len(p), w.messages.Encode(message{Output: p})
}
