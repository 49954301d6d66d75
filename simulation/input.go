package simulation

import (
	"encoding/json"
	"fmt"
	"io"
	"syscall"
)

// sendInput describes a simulation to the process that carries it out, and passes on the first
// signal that comes before done is closed. If a write fails, that process has ended, and says why.
func sendInput(w io.Writer, cfg Config, interrupt <-chan syscall.Signal, done <-chan struct{}) {
	input := json.NewEncoder(w)
	_ = input.Encode(cfg)
	select {
	case signal := <-interrupt:
		_ = input.Encode(signal)
	case <-done:
	}
}

// readInput reads what [sendInput] writes. It calls onSignal and onEnd later, in another goroutine.
func readInput(r io.Reader, onSignal func(syscall.Signal), onEnd func()) (cfg Config, err error) {
	input := json.NewDecoder(r)
	if err := input.Decode(&cfg); err != nil {
		return cfg, fmt.Errorf("read the description of a simulation: %w", err)
	}
	go func() {
		defer onEnd()
		for signal := syscall.Signal(0); input.Decode(&signal) == nil; {
			onSignal(signal)
		}
	}()
	return cfg, nil
}
