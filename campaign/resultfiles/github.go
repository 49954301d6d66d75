package resultfiles

import (
	"bytes"
	"errors"
	"io"
	"os"

	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// maxSummaryBytes is the maximum size of a job summary in bytes. GitHub drops a longer summary as a
// whole.
const maxSummaryBytes = 1 << 20

// AppendJobSummary appends the output of write to the summary of the job, if raftcheck runs in a
// GitHub workflow.
func AppendJobSummary(write func(io.Writer) error) error {
	path := os.Getenv("GITHUB_STEP_SUMMARY")
	if path == "" || os.Getenv("GITHUB_ACTIONS") != "true" {
		return nil
	}
	var text bytes.Buffer
	if err := secret.Output(&text, write); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err == nil {
		_, err = f.Write(firstLines(text.Bytes(), maxSummaryBytes-int(size)))
	}
	return errors.Join(err, f.Close())
}

// firstLines returns the first lines of text that fit into maxBytes. If it leaves lines out, the
// last line says so.
func firstLines(text []byte, maxBytes int) []byte {
	if len(text) <= maxBytes {
		return text
	}
	const more = "\nThe rest is too long for this page; see summary.md in the job's artifacts.\n"
	end := bytes.LastIndexByte(text[:max(maxBytes-len(more), 0)], '\n') + 1
	if end == 0 {
		return nil
	}
	return append(text[:end:end], more...)
}
