package trace

import (
	"bufio"
	"context"
	"fmt"
	"io/fs"
	"math"
	"path"
)

// LogPath returns the path of a node's log in a run directory.
func LogPath(node string) string { return path.Join("nodes", node+".log") }

// ReadLog calls visit with each line of a node's log and its number, until visit returns false. The
// line is only valid during the call. If ctx ends, the error is its cause.
func ReadLog(
	ctx context.Context, dir fs.FS, node string, visit func(n int, line []byte) bool,
) error {
	f, err := dir.Open(LogPath(node))
	if err != nil {
		return fmt.Errorf("the log of %s could not be read", node)
	}
	defer f.Close()
	in := bufio.NewScanner(f)
	in.Buffer(make([]byte, 1<<16), math.MaxInt)
	for n := 1; in.Scan() && visit(n, in.Bytes()); n++ {
		if err := context.Cause(ctx); err != nil {
			return err
		}
	}
	if in.Err() != nil {
		return fmt.Errorf("the log of %s could not be read to its end", node)
	}
	return nil
}

// CutEvent is the event that raftcheck writes where it left out a part of a large log.
const CutEvent = "cut"
