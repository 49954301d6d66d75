package program

import (
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
)

const maxReplays = campaign.MaxRuns
