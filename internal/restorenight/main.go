// Restorenight gives a night on GitHub the state of the last night from that night's artifact. The
// action runs it if the cache is gone:
//
//	restorenight NAME FOLDER OUT
//
// NAME is the artifact's name without its attempt, and FOLDER the output directory within it. The
// program copies suite.json and open/ from there to OUT. It prints "true" if the workflow has run
// before, and otherwise "false". It is written in Go since the action needs Go anyway, while a job
// in a container may lack gh, jq and unzip.
package main

import (
	"context"
	"fmt"
	"os"
	"time"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "restorenight:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 3 {
		return fmt.Errorf("got %d arguments, want NAME FOLDER OUT", len(args))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	w := workflow{repoURL: os.Getenv("GITHUB_API_URL") + "/repos/" + os.Getenv("GITHUB_REPOSITORY"),
		token: os.Getenv("TOKEN"), runID: os.Getenv("GITHUB_RUN_ID"),
		defaultBranch: os.Getenv("DEFAULT_BRANCH")}
	hasRun, err := w.restore(ctx, args[0], args[1], args[2])
	if err == nil {
		fmt.Println(hasRun)
	}
	return err
}
