package docker

import (
	"os"
	"strings"
)

const (
	envRyukDisabled   = "TESTCONTAINERS_RYUK_DISABLED"
	envHubPrefix      = "TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX"
	envHostOverride   = "TESTCONTAINERS_HOST_OVERRIDE"
	envSocketOverride = "TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE"
)

// prepareTestcontainers sets environment variables that testcontainers reads once, at its first
// call: the address of published ports, and that it must not start Ryuk, its own reaper. It keeps
// settings of the user.
func (e *Engine) prepareTestcontainers() error {
	if strings.HasPrefix(e.Host, "unix://") && os.Getenv(envHostOverride) == "" {
		// Inside a container testcontainers uses the gateway as the engine's address, which is wrong if
		// the engine's socket is available.
		if err := os.Setenv(envHostOverride, "127.0.0.1"); err != nil {
			return err
		}
	}
	if testcontainersSetting(envRyukDisabled, "ryuk.disabled") != "" {
		return nil
	}
	return os.Setenv(envRyukDisabled, "true")
}
