package launcher

import (
	"errors"
	"os"
)

const (
	// PreloadEnv is the variable that names the libraries that the loader adds to every program.
	PreloadEnv = "LD_PRELOAD"
	// DeferredPreloadEnv holds the node's value of [PreloadEnv] while the launcher runs. A
	// dynamically linked launcher brings its own loader, which may fail to load libraries of the
	// node's image.
	DeferredPreloadEnv = "RAFTCHECK_LD_PRELOAD"
)

// RestorePreload sets [PreloadEnv] for the program that the launcher is about to execute.
func RestorePreload() error {
	libraries, set := os.LookupEnv(DeferredPreloadEnv)
	if !set {
		return nil
	}
	return errors.Join(os.Setenv(PreloadEnv, libraries), os.Unsetenv(DeferredPreloadEnv))
}
