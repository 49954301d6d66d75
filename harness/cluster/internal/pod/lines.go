package pod

import (
	"bytes"
	"io"
)

// longestLine bounds the memory for output without newlines. A longer line is split.
const longestLine = 16 << 20

// Lines joins the pieces of one stream of output, and writes complete lines to a log.
type Lines struct {
	Log   io.Writer
	begun []byte // an incomplete line
}

// Add adds the next piece of the stream.
func (l *Lines) Add(piece []byte) error {
	end := bytes.LastIndexByte(piece, '\n') + 1
	var err error
	if end > 0 {
		err = l.write(piece[:end])
	}
	if l.begun = append(l.begun, piece[end:]...); err == nil && len(l.begun) >= longestLine {
		err = l.End()
	}
	return err
}

// Write is Add as an [io.Writer].
func (l *Lines) Write(piece []byte) (int, error) { return len(piece), l.Add(piece) }

// End completes the last line, if it has no newline.
func (l *Lines) End() error {
	if len(l.begun) == 0 {
		return nil
	}
	return l.write([]byte{'\n'})
}

// write writes the incomplete line, followed by text.
func (l *Lines) write(text []byte) error {
	if len(l.begun) > 0 {
		text = append(l.begun, text...)
		l.begun = text[:0]
	}
	_, err := l.Log.Write(text)
	return err
}
