package provision

import (
	"fmt"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// composeCommand runs raftcheck in a container; see docker-compose.yml.
const composeCommand = "docker compose run --rm raftcheck test"

// CheckOS returns an error if raftcheck cannot start nodes on the operating system goos. Its hint
// says how to run raftcheck in a container.
func CheckOS(goos string) error {
	if goos == "linux" {
		return nil
	}
	name := goos
	switch goos {
	case "darwin":
		name = "macOS"
	case "windows":
		name = "Windows"
	}
	return exit.WithHint(fmt.Errorf("raftcheck starts nodes only on Linux, and this is %s", name),
		"run it in a container, from a clone of raftcheck: "+composeCommand)
}
