package launcher

import (
	"errors"
	"os"
)

const (
	// Preload is the variable that names the libraries that the loader adds to every program.
	Preload = "LD_PRELOAD"
	// LaterPreload has the value of [Preload] while the gate runs. The loader of a gate that is not
	// static comes from another system than the libraries of the image, and may fail on them.
	LaterPreload = "RAFTCHECK_LD_PRELOAD"
)

// RestorePreload sets [Preload] for the program that the gate is about to execute.
func RestorePreload() error {
	libraries, set := os.LookupEnv(LaterPreload)
	if !set {
		return nil
	}
	return errors.Join(os.Setenv(Preload, libraries), os.Unsetenv(LaterPreload))
}
