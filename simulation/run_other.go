//go:build !linux || !amd64

package simulation

import (
	"fmt"
	"io"
	"runtime"
	"syscall"
)

// Check returns an error: this kind of machine cannot simulate.
func Check() error {
	return fmt.Errorf("simulation is not available on %s/%s; it needs Linux on amd64", runtime.GOOS,
		runtime.GOARCH)
}

// Run returns the error of [Check].
func Run([]string, Config, io.Writer, <-chan syscall.Signal) (Result, error) {
	return Result{}, Check()
}

// Serve returns the error of [Check].
func Serve() error { return Check() }
