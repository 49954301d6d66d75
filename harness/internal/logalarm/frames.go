package logalarm

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
)

// stackFrame matches a call in a stack trace of Go.
var stackFrame = regexp.MustCompile(`^([\w./-]+\.\S+)\([^()]*\)\s*$`)

// TopFrame finds the function in which an error of Go's runtime occurred, since the text of such an
// error does not say what failed. The zero value finds nothing.
type TopFrame struct {
	searching bool // the function has not been found yet
	inHandler bool // the current frames are those of a handler that recovered and panicked again
}

// TopFrameAfter returns a TopFrame for the lines that follow the first line of a crash.
func TopFrameAfter(line []byte) TopFrame {
	return TopFrame{bytes.HasPrefix(line, []byte(RuntimeError)),
		bytes.Contains(line, []byte("[recovered"))}
}

// Next takes the next line. If that names the function, Next returns the text to append to the
// first line of the crash, and otherwise "".
func (t *TopFrame) Next(line []byte) string {
	switch {
	case t.inHandler: // the stack trace begins with the calls that raised the panic again
		t.inHandler = !bytes.HasPrefix(line, []byte("panic("))
	case t.searching:
		if m := stackFrame.FindSubmatch(line); m != nil && !bytes.HasPrefix(m[1], []byte("runtime.")) {
			t.searching = false
			return fmt.Sprintf(", in %.200s", path.Base(string(m[1])))
		}
	}
	return ""
}
