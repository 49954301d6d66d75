package capability

import (
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// withAPI is a system whose file may list the store's own requests.
type withAPI interface{ API() *api.Description }

// APIOf returns the store's own requests, or nil if s has none that a run may send.
func APIOf(s sut.System) *api.Description { return valueOf(s, withAPI.API) }
