package suite

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"strings"
)

// branchVariables name the branch on GitLab, GitHub, Jenkins, Buildkite and Azure, whose jobs may
// check out a commit without its branch.
var branchVariables = []string{"CI_COMMIT_REF_NAME", "GITHUB_REF_NAME", "GIT_BRANCH",
	"BUILDKITE_BRANCH", "BUILD_SOURCEBRANCH"}

// branchOf returns the git branch that is checked out in dir, or "" if it is not known.
func branchOf(ctx context.Context, dir string) string {
	// It prints nothing outside a repository.
	out, _ := exec.CommandContext(ctx, "git", "-C", dir, "branch", "--show-current").Output()
	branch := strings.TrimSpace(string(out))
	for _, name := range branchVariables {
		branch = cmp.Or(branch, os.Getenv(name))
	}
	return branch
}
