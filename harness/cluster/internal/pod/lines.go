package pod

import (
	"bytes"
	"io"
)

// maxLineBytes bounds the memory for output without newlines. A longer line is split.
const maxLineBytes = 16 << 20

// Lines joins the chunks of one stream of output, and writes complete lines to a log.
type Lines struct {
	Log     io.Writer
	partial []byte // an incomplete line
}

// Add adds the next chunk of the stream.
func (l *Lines) Add(chunk []byte) error {
	end := bytes.LastIndexByte(chunk, '\n') + 1
	var err error
	if end > 0 {
		err = l.write(chunk[:end])
	}
	l.partial = append(l.partial, chunk[end:]...)
	if err == nil && len(l.partial) >= maxLineBytes {
		err = l.End()
	}
	return err
}

// Write is Add as an [io.Writer].
func (l *Lines) Write(chunk []byte) (int, error) { return len(chunk), l.Add(chunk) }

// End completes the last line, if it has no newline.
func (l *Lines) End() error {
	if len(l.partial) == 0 {
		return nil
	}
	return l.write([]byte{'\n'})
}

// write writes the incomplete line, followed by text.
func (l *Lines) write(text []byte) error {
	if len(l.partial) > 0 {
		text = append(l.partial, text...)
		l.partial = text[:0]
	}
	_, err := l.Log.Write(text)
	return err
}
