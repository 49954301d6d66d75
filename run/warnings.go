package run

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// userHandler returns the handler that writes messages for the user to w. A user who asked for the
// log gets its records; others get warnings as plain lines.
func userHandler(w io.Writer, level slog.Level, secrets secretFilter) slog.Handler {
	if level < slog.LevelWarn {
		return slog.NewTextHandler(secrets.wrapWriter(w), &slog.HandlerOptions{Level: level})
	}
	var mu sync.Mutex // guards w
	return plainHandler{level: level, print: func(text string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(w, terminal.Sanitize(secrets.Text(text)))
	}}
}

// plainHandler prints a record as "warning: message (key value, ...): reason".
type plainHandler struct {
	level slog.Level
	attrs []slog.Attr
	print func(string)
}

func (h plainHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= h.level }
func (h plainHandler) WithGroup(string) slog.Handler                { return h }

func (h plainHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

func (h plainHandler) Handle(_ context.Context, r slog.Record) error {
	parts := []string{"warning", r.Message}
	if r.Level >= slog.LevelError {
		parts[0] = "error"
	}
	var details []string
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), r.Attrs) {
		switch value := a.Value.Resolve().String(); a.Key {
		case "error", "err", "reason":
			parts = append(parts, value)
		default:
			details = append(details, a.Key+" "+value)
		}
	}
	if details != nil {
		parts[1] += " (" + strings.Join(details, ", ") + ")"
	}
	h.print(strings.Join(parts, ": "))
	return nil
}
