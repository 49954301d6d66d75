//go:build !unix

package bisect

import (
	"context"
	"errors"
	"os"
)

// runShell fails: this system starts no nodes, so it has no use for builds.
func runShell(context.Context, string, string, []string, *os.File) (commandErr, err error) {
	return nil, errors.New("bisect cannot build revisions on this system")
}
