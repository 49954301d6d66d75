// Package tail keeps the last output of programs, which usually explains why they exited.
package tail

import (
	"strings"
	"sync"
)

// Buffer is a writer that keeps the end of what was written. The zero value is ready to use.
// Several goroutines may use it.
type Buffer struct {
	// MaxBytes is how much is kept, in bytes; 0 means 4096.
	MaxBytes int

	mu   sync.Mutex // guards text
	text []byte
}

// Write implements [io.Writer].
func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	size := b.MaxBytes
	if size == 0 {
		size = 4096
	}
	b.text = append(b.text, p...)
	if over := len(b.text) - size; over > 0 {
		b.text = append(b.text[:0], b.text[over:]...)
	}
	return len(p), nil
}

// String returns the end of what was written, without white space around it.
func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.TrimSpace(strings.ToValidUTF8(string(b.text), "?"))
}
