package program

import (
	"io"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

const maxReplays = campaign.MaxRuns

func printRun(out io.Writer, which string, res run.Result) { campaign.PrintResult(out, which, res) }
