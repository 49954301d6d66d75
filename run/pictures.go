package run

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/linearizability"
)

// pictureLimit bounds how long porcupine may search.
const pictureLimit = 5 * time.Second

// writePictures draws the first violation of linearizability into the run directory: the operations
// that prove it as violation.svg, and all operations on that key as porcupine shows them. A picture
// that cannot be drawn is no reason to fail.
func (c *CheckedRun) writePictures(ctx context.Context, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, pictureLimit)
	defer cancel()
	for _, row := range c.Verdict.Results {
		if row.Checker != "linearizability" || row.Validity != check.Invalid {
			continue
		}
		f := &row.Findings[0]
		for name, draw := range map[string]func(io.Writer) error{
			"violation.svg": func(w io.Writer) error {
				return linearizability.Picture(c.History, f, w)
			},
			"porcupine.html": func(w io.Writer) error {
				return linearizability.Visualize(ctx, c.History, f.Key, w)
			},
		} {
			if name == "porcupine.html" && c.History.Header.Reads != "" {
				continue // porcupine would blame the reads that may be stale
			}
			if err := c.Run.Write(name, draw); err != nil {
				log.Info("a picture is missing", "file", name, "error", err)
			}
		}
	}
}
